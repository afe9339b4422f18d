package io.argosy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.CommandFailure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Recovers the command-line arguments as the user typed them. The JVM replaces bytes that it cannot decode with U+FFFD,
 * and such text must not be sent as if it were the user's input.
 */
final class ArgumentCharsetRecovery {

    private static final char REPLACEMENT_CHAR = '\uFFFD';
    private static final Path CMDLINE_FILE = Path.of("/proc/self/cmdline");

    private ArgumentCharsetRecovery() {}

    /**
     * Returns the arguments, decoded again from the raw bytes if the JVM could not decode them.
     *
     * @param args the arguments as the JVM decoded them
     * @param locale the charset of the user's locale, if it is not UTF-8
     * @throws CommandFailure if an argument is valid neither in UTF-8 nor in the locale's charset
     */
    static String[] recoverArguments(String[] args, Optional<Charset> locale) {
        boolean whole = true;
        for (String arg : args) {
            whole &= arg.indexOf(REPLACEMENT_CHAR) < 0;
        }
        if (whole) {
            return args;
        }
        try {
            return recoverArguments(Files.readAllBytes(CMDLINE_FILE), args, locale);
        } catch (IOException e) {
            throw decodingFailure(1 + firstUndecodableIndex(args)); // Not every system has /proc.
        }
    }

    /**
     * Decodes the arguments from the raw command line.
     *
     * @param commandLine the NUL-terminated arguments of the whole process; the program's arguments come last
     */
    static String[] recoverArguments(byte[] commandLine, String[] args, Optional<Charset> locale) {
        List<byte[]> words = new ArrayList<>();
        ByteArrayOutputStream word = new ByteArrayOutputStream();
        for (byte one : commandLine) {
            if (one == 0) {
                words.add(word.toByteArray());
                word.reset();
            } else {
                word.write(one);
            }
        }
        String[] read = new String[args.length];
        for (int i = 0; i < args.length; i++) {
            int number = i + 1;
            byte[] bytes = words.get(words.size() - args.length + i);
            read[i] = decode(bytes, UTF_8)
                    .or(() -> locale.flatMap(charset -> decode(bytes, charset)))
                    .orElseThrow(() -> decodingFailure(number));
        }
        return read;
    }

    private static Optional<String> decode(byte[] bytes, Charset charset) {
        try {
            return Optional.of(
                    charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException e) {
            return Optional.empty();
        }
    }

    private static int firstUndecodableIndex(String[] args) {
        int at = 0;
        while (args[at].indexOf(REPLACEMENT_CHAR) < 0) {
            at++;
        }
        return at;
    }

    private static CommandFailure decodingFailure(int number) {
        return CommandFailure.usage("argument " + number
                + " is not valid UTF-8; convert it to UTF-8, or send the raw bytes of a file with 'argosy produce"
                + " TOPIC --file FILE'");
    }
}
