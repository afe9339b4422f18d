package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.ImportRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Stores a value of the migration as compressed JSON. Names of record components are therefore a stored format. */
final class RecordCodec {

    private RecordCodec() {}

    static ByteString encode(Object value) {
        ByteString.Output bytes = ByteString.newOutput();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(JsonDocuments.MAPPER.writeValueAsBytes(value));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteString();
    }

    static <T> T decode(ImportRecord record, Class<T> type) {
        try (InputStream in = new GZIPInputStream(record.getValue().newInput())) {
            return JsonDocuments.MAPPER.readValue(in, type);
        } catch (IOException e) {
            throw CommandFailure.failed("cannot read the migration's record '" + record.getKey()
                    + "'; use the version of argosy that began the migration, or a later one: " + e.getMessage());
        }
    }
}
