package io.argosy.archive;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The storage format of every backup object: a header, followed by the content in blocks. Each block ends with an
 * integrity tag, which is the AES-256-GCM tag, or a checksum if the object is not encrypted. The tag also covers the
 * header, the object's key in the store and the block's number. A block that is moved to another position or object
 * therefore fails its check.
 */
final class Envelope {

    static final int HEADER_BYTES = 56;

    private static final int MAGIC = 0x41524742;
    private static final int VERSION = 1;
    private static final int SALT_POSITION = 20;
    private static final int CRC_POSITION = 52;
    private static final int BLOCK_BYTES = 64 << 10;
    private static final int INTEGRITY_TAG_BYTES = 16;

    private Envelope() {}

    /**
     * Returns the stored size of an object with this much content, including the header and the integrity tag of each
     * block. Empty content counts as one block.
     */
    static long storedBytes(long contentBytes) {
        return HEADER_BYTES + contentBytes + INTEGRITY_TAG_BYTES * blockCount(contentBytes);
    }

    /**
     * Returns the bytes to store for the given content. The salt for the object's AES key is derived from the object's
     * name in the store and the content's hash. Equal input therefore gives equal bytes, and different inputs never
     * share an AES key. The content is encrypted lazily, so it must not change until the object is stored.
     */
    static ObjectContent wrap(String key, List<ByteBuffer> content, Sha256 hash, ArchiveKeys.Key master) {
        return wrap(
                key, content, content.stream().mapToLong(ByteBuffer::remaining).sum(), hash, master);
    }

    /** Like the other method, but reads the content only while the object is stored. */
    static ObjectContent wrap(
            String key, List<ByteBuffer> content, long contentBytes, Sha256 hash, ArchiveKeys.Key master) {
        if (storedBytes(contentBytes) > ObjectStore.OBJECT_BYTES_MAX) {
            throw new IllegalArgumentException("the object " + key + " would have " + contentBytes + " bytes");
        }
        byte[] header = new byte[HEADER_BYTES];
        ByteBuffer.wrap(header)
                .putInt(MAGIC)
                .putInt(VERSION)
                .putInt((int) contentBytes)
                .putLong(master.id)
                .put(master.derive("salt " + key, hash.bytes()))
                .putInt(crcOf(header, CRC_POSITION));
        return new ObjectContent(
                (int) storedBytes(contentBytes),
                () -> new EncryptingStream(
                        header, content, contentBytes, new BlockCipher(key, header, contentBytes, master)));
    }

    /** Verifies and decrypts a stored object in place: the returned content overwrites the start of the array. */
    static ByteBuffer verifyAndDecrypt(String key, byte[] stored, ArchiveKeys keys) throws ArchiveException {
        Blocks blocks = unwrapBlocks(key, stored, keys);
        if (!blocks.corruptBlocks.isEmpty()) {
            throw corruptBlock(key, blocks.corruptBlocks.nextSetBit(0));
        }
        return blocks.content;
    }

    private static DamagedObjectException corruptBlock(String key, int number) {
        return new DamagedObjectException(
                key, "fails its integrity check in block " + number + ": it was altered, or copied from another name");
    }

    /** Like {@link #verifyAndDecrypt}, with one block in memory. The sink gets only verified blocks, in order. */
    static void unwrap(String key, InputStream stored, long storedBytes, ArchiveKeys keys, ContentSink sink)
            throws IOException {
        byte[] headerBytes = new byte[HEADER_BYTES];
        readFully(key, stored, headerBytes, (int) Math.min(HEADER_BYTES, storedBytes));
        Header header = Header.verify(key, headerBytes, storedBytes, keys);
        byte[] block = new byte[blockLengthOf(0, header.contentBytes)];
        byte[] ciphertext = new byte[block.length + INTEGRITY_TAG_BYTES];
        for (int number = 0; number < blockCount(header.contentBytes); number++) {
            int length = blockLengthOf(number, header.contentBytes);
            readFully(key, stored, ciphertext, length + INTEGRITY_TAG_BYTES);
            if (!header.cipher.decrypt(number, ciphertext, 0, length, block)) {
                throw corruptBlock(key, number);
            }
            sink.accept(ByteBuffer.wrap(block, 0, length));
        }
    }

    /** The store has announced the size, so an early end is a failed transfer and no damage. */
    private static void readFully(String key, InputStream in, byte[] target, int length) throws IOException {
        if (in.readNBytes(target, 0, length) < length) {
            throw new EOFException("the download of " + key + " ended early");
        }
    }

    /** The content of an object, whose bytes are undefined in the damaged blocks. */
    record Blocks(ByteBuffer content, BitSet corruptBlocks) {

        boolean isIntact(long position, long length) {
            int next = corruptBlocks.nextSetBit((int) (position / BLOCK_BYTES));
            return length == 0 || next < 0 || (long) next * BLOCK_BYTES >= position + length;
        }
    }

    /** Like {@link #verifyAndDecrypt}, but continues after a damaged block. */
    static Blocks unwrapBlocks(String key, byte[] stored, ArchiveKeys keys) throws ArchiveException {
        Header header = Header.verify(key, stored, stored.length, keys);
        int contentBytes = header.contentBytes;
        byte[] block = new byte[Math.min(BLOCK_BYTES, contentBytes)];
        BitSet damaged = new BitSet();
        for (int number = 0; number < blockCount(contentBytes); number++) {
            int length = blockLengthOf(number, contentBytes);
            damaged.set(number, !header.cipher.decrypt(number, stored, blockPositionOf(number), length, block));
            System.arraycopy(block, 0, stored, number * BLOCK_BYTES, length);
        }
        return new Blocks(ByteBuffer.wrap(stored).slice(0, contentBytes), damaged);
    }

    private record Header(int contentBytes, BlockCipher cipher) {

        /** @param stored begins with the header */
        static Header verify(String key, byte[] stored, long storedBytes, ArchiveKeys keys) throws ArchiveException {
            ByteBuffer header = ByteBuffer.wrap(stored);
            if (storedBytes < HEADER_BYTES) {
                throw new DamagedObjectException(key, "is truncated to " + storedBytes + " bytes");
            }
            if (header.getInt() != MAGIC) {
                throw new DamagedObjectException(key, "does not start like an Argosy backup object");
            }
            if (header.getInt(CRC_POSITION) != crcOf(stored, CRC_POSITION)) {
                throw new DamagedObjectException(key, "has a corrupt header");
            }
            int version = header.getInt();
            if (version != VERSION) {
                throw new ArchiveException("The backup object " + key + " has the format version " + version
                        + ", but this version of Argosy reads only version " + VERSION + ". Upgrade Argosy.");
            }
            int contentBytes = header.getInt();
            if (contentBytes < 0 || storedBytes(contentBytes) != storedBytes) {
                throw sizeMismatch(key, storedBytes, storedBytes(contentBytes));
            }
            return new Header(
                    contentBytes, new BlockCipher(key, stored, contentBytes, keys.find(header.getLong(), key)));
        }
    }

    static DamagedObjectException sizeMismatch(String key, long actualBytes, long expectedBytes) {
        return new DamagedObjectException(key, "has " + actualBytes + " bytes instead of " + expectedBytes);
    }

    private static long blockCount(long contentBytes) {
        return Math.max(1, (contentBytes + BLOCK_BYTES - 1) / BLOCK_BYTES);
    }

    private static int blockLengthOf(int block, long contentBytes) {
        return (int) Math.min(BLOCK_BYTES, contentBytes - (long) block * BLOCK_BYTES);
    }

    private static int blockPositionOf(int block) {
        return HEADER_BYTES + block * (BLOCK_BYTES + INTEGRITY_TAG_BYTES);
    }

    private static int crcOf(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** Streams an object's header, followed by its encrypted blocks. Only one block is in memory at a time. */
    private static final class EncryptingStream extends InputStream {
        private final Iterator<ByteBuffer> contentBuffers;
        private final long contentBytes;
        private final BlockCipher cipher;
        private final byte[] block;
        private final byte[] ciphertext;

        private ByteBuffer currentPart = ByteBuffer.allocate(0);
        private ByteBuffer unreadBytes;
        private int nextBlock;

        EncryptingStream(byte[] header, List<ByteBuffer> content, long contentBytes, BlockCipher cipher) {
            this.contentBuffers = content.iterator();
            this.contentBytes = contentBytes;
            this.cipher = cipher;
            this.block = new byte[blockLengthOf(0, contentBytes)];
            this.ciphertext = new byte[block.length + INTEGRITY_TAG_BYTES];
            this.unreadBytes = ByteBuffer.wrap(header);
        }

        @Override
        public int read() {
            return fillBuffer() ? Byte.toUnsignedInt(unreadBytes.get()) : -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            if (length > 0 && !fillBuffer()) {
                return -1;
            }
            int count = Math.min(length, unreadBytes.remaining());
            unreadBytes.get(target, offset, count);
            return count;
        }

        /** Encrypts the next block if the previous one has been read. Returns false at the end of the object. */
        private boolean fillBuffer() {
            if (unreadBytes.hasRemaining() || nextBlock == blockCount(contentBytes)) {
                return unreadBytes.hasRemaining();
            }
            int length = blockLengthOf(nextBlock, contentBytes);
            for (int filled = 0; filled < length; ) {
                if (!currentPart.hasRemaining()) {
                    currentPart = contentBuffers.next().duplicate();
                }
                int count = Math.min(currentPart.remaining(), length - filled);
                currentPart.get(block, filled, count);
                filled += count;
            }
            cipher.encrypt(nextBlock++, block, length, ciphertext);
            unreadBytes = ByteBuffer.wrap(ciphertext, 0, length + INTEGRITY_TAG_BYTES);
            return true;
        }
    }

    private static final class BlockCipher {
        /**
         * The hash of the object's header and of its name in the store. Each block's integrity tag covers this hash,
         * which ties the block to this object.
         */
        private final byte[] headerAndNameHash;

        private final SecretKeySpec objectKey;
        /** Null if the object is not encrypted. */
        private final @Nullable Cipher aes;

        BlockCipher(String key, byte[] header, long contentBytes, ArchiveKeys.Key master) {
            headerAndNameHash = Sha256.of(
                            List.of(ByteBuffer.wrap(header, 0, HEADER_BYTES), StandardCharsets.UTF_8.encode(key)))
                    .bytes();
            objectKey = new SecretKeySpec(
                    master.derive("object", Arrays.copyOfRange(header, SALT_POSITION, CRC_POSITION)), "AES");
            try {
                aes = master.isEncryptionEnabled() ? Cipher.getInstance("AES/GCM/NoPadding") : null;
                if (aes != null) {
                    CipherWarmUp.warmUpIfNeeded(contentBytes);
                }
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("this JVM lacks AES-GCM", e);
            }
        }

        /** Writes the encrypted block and its tag to the start of {@code output}. */
        void encrypt(int number, byte[] block, int length, byte[] output) {
            if (aes == null) {
                System.arraycopy(block, 0, output, 0, length);
                System.arraycopy(checksumTag(number, block, length), 0, output, length, INTEGRITY_TAG_BYTES);
                return;
            }
            try {
                start(aes, Cipher.ENCRYPT_MODE, number);
                aes.doFinal(block, 0, length, output, 0);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("AES-GCM failed", e);
            }
        }

        /** Returns false if the tag does not match. */
        boolean decrypt(int number, byte[] stored, int position, int length, byte[] block) {
            if (aes == null) {
                System.arraycopy(stored, position, block, 0, length);
                int tag = position + length;
                return Arrays.equals(
                        checksumTag(number, block, length),
                        0,
                        INTEGRITY_TAG_BYTES,
                        stored,
                        tag,
                        tag + INTEGRITY_TAG_BYTES);
            }
            try {
                start(aes, Cipher.DECRYPT_MODE, number);
                aes.doFinal(stored, position, length + INTEGRITY_TAG_BYTES, block, 0);
                return true;
            } catch (AEADBadTagException e) {
                return false;
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("AES-GCM failed", e);
            }
        }

        private void start(Cipher cipher, int mode, int number) throws GeneralSecurityException {
            byte[] nonce = ByteBuffer.allocate(12).putInt(8, number).array();
            cipher.init(mode, objectKey, new GCMParameterSpec(8 * INTEGRITY_TAG_BYTES, nonce));
            cipher.updateAAD(headerAndNameHash);
        }

        private byte[] checksumTag(int number, byte[] block, int length) {
            return ByteBuffer.allocate(INTEGRITY_TAG_BYTES)
                    .put(headerAndNameHash, 0, 8)
                    .putInt(number)
                    .putInt(crcOf(block, length))
                    .array();
        }
    }
}
