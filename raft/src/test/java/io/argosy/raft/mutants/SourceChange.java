package io.argosy.raft.mutants;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * One place of a module's production sources with other text: a rule that is broken, a fault that is planted.
 *
 * @param packagePrefix what the names of the module's classes begin with, such as {@code io.argosy.raft.}
 * @param file below the folder of that package
 * @param originalText stands there exactly once
 */
public record SourceChange(String packagePrefix, String file, String originalText, String mutatedText) {

    /** Loads all classes of the module, including tests, with the change. Call it in the module's directory. */
    public ClassLoader load() throws IOException {
        return load(mutatedSource());
    }

    /** Returns the file's text with the change, and fails as {@link #applyTo} does. */
    public String mutatedSource() throws IOException {
        return applyTo(source());
    }

    /** The same without the change, loaded in the same way. */
    public ClassLoader loadUnchanged() throws IOException {
        return load(source());
    }

    MutatedClasses load(String source) throws IOException {
        return MutatedClasses.of(packagePrefix, className(), source);
    }

    private String source() throws IOException {
        return Files.readString(Path.of("src/main/java")
                .resolve(packagePrefix.replace('.', '/'))
                .resolve(file));
    }

    String className() {
        return packagePrefix + file.replace(".java", "").replace('/', '.');
    }

    /** Whether the text that is to be changed stands there exactly once. */
    boolean appliesTo(String source) {
        int at = source.indexOf(originalText);
        return at >= 0 && source.indexOf(originalText, at + 1) < 0;
    }

    /** @throws IllegalStateException if the text that is to be changed is not there, or more than once */
    String applyTo(String source) {
        if (!appliesTo(source)) {
            throw new IllegalStateException("this text does not stand exactly once in " + file + ":\n" + originalText);
        }
        int at = source.indexOf(originalText);
        return source.substring(0, at) + mutatedText + source.substring(at + originalText.length());
    }
}
