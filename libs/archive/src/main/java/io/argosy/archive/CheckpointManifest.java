package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.regex.Pattern;

/** Lists the files of one checkpoint. Each file is split into pieces, which are stored as separate objects. */
record CheckpointManifest(List<StateFile> files) {

    /** Allows only plain file names, which cannot leave the directory of a download. */
    private static final Pattern FILE_NAME = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]{0,254}");

    record StateFile(String name, List<ObjectRef> pieces) {
        StateFile {
            if (!FILE_NAME.matcher(name).matches()) {
                throw new IllegalArgumentException("invalid checkpoint file name '" + name + "'");
            }
            pieces = List.copyOf(pieces);
        }
    }

    List<ObjectRef> pieces() {
        return files.stream().flatMap(file -> file.pieces().stream()).toList();
    }

    ByteBuffer encode() {
        return new FieldWriter()
                .putList(files, (file, out) -> out.putString(file.name()).putList(file.pieces(), ObjectRef::encode))
                .toBuffer();
    }

    static CheckpointManifest read(VerifiedStore store, Checkpoint checkpoint) throws IOException {
        return FieldReader.decode(
                checkpoint.manifest().key(),
                store.read(checkpoint.manifest()),
                in -> new CheckpointManifest(
                        in.getList(file -> new StateFile(file.getString(), file.getList(ObjectRef::decode)))));
    }
}
