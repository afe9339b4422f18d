package io.argosy.wire.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Decodes text files that were saved with a byte order mark, as by Notepad, or in UTF-16, as by PowerShell. */
public final class TextFileDecoder {

    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final byte[] UTF_8_BOM_BYTES = BYTE_ORDER_MARK.getBytes(UTF_8);

    private TextFileDecoder() {}

    /**
     * Reads a text file in UTF-8 or UTF-16, and drops its byte order mark if it has one.
     *
     * @throws IOException if the file cannot be read or is not text
     */
    public static String read(Path file) throws IOException {
        return tryDecode(toUtf8(Files.readAllBytes(file)), UTF_8)
                .filter(text -> text.indexOf(0) < 0)
                .orElseThrow(() -> new IOException("it is not UTF-8 text; save it again in that encoding"));
    }

    /**
     * Converts UTF-8 or UTF-16 text to UTF-8 without a byte order mark. Binary data and text in other encodings are
     * returned unchanged.
     */
    public static byte[] toUtf8(byte[] saved) {
        int mark = UTF_8_BOM_BYTES.length;
        if (saved.length >= mark && Arrays.equals(saved, 0, mark, UTF_8_BOM_BYTES, 0, mark)) {
            return Arrays.copyOfRange(saved, mark, saved.length);
        }
        for (Charset order : List.of(UTF_16LE, UTF_16BE)) {
            Optional<String> text = tryDecode(saved, order).filter(TextFileDecoder::isMostlyAscii);
            if (text.isPresent()) {
                return text.get().replaceFirst("^" + BYTE_ORDER_MARK, "").getBytes(UTF_8);
            }
        }
        return saved;
    }

    /** Removes the byte order mark from UTF-8 text, or adds the mark if the text has none. */
    public static byte[] toggleBom(byte[] text) {
        int mark = UTF_8_BOM_BYTES.length;
        return text.length > mark && Arrays.equals(text, 0, mark, UTF_8_BOM_BYTES, 0, mark)
                ? Arrays.copyOfRange(text, mark, text.length)
                : ByteBuffer.allocate(mark + text.length)
                        .put(UTF_8_BOM_BYTES)
                        .put(text)
                        .array();
    }

    /**
     * Returns whether the decoded text is mostly ASCII, as secrets and keys are. This confirms that a file really is
     * UTF-16. A byte order mark is not enough, because random bytes can start like one, and almost any bytes decode as
     * UTF-16.
     */
    private static boolean isMostlyAscii(String text) {
        return 2 * text.chars().filter(c -> c > 0 && c < 0x80).count() > text.length();
    }

    private static Optional<String> tryDecode(byte[] bytes, Charset charset) {
        try {
            return Optional.of(
                    charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException other) {
            return Optional.empty();
        }
    }
}
