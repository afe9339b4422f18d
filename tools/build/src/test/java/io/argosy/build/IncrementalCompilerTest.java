package io.argosy.build;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a project in which the module {@code app} depends on the module {@code lib}. */
class IncrementalCompilerTest {

    private final Path root;

    IncrementalCompilerTest(@TempDir Path root) throws IOException {
        this.root = root;
        writeFile("pom.xml", "<module>lib</module>\n<module>app</module>\n");
        writeFile("lib/pom.xml", "");
        writeFile("app/pom.xml", "");
        writeFile("lib/target/test-classpath", root.resolve("missing.jar").toString());
        writeFile(
                "app/target/test-classpath", root.resolve("lib/target/classes").toString());
    }

    @Test
    void editOfAMethodBodyCompilesOnlyItsFile() throws IOException {
        write("lib", "A", "class A { static Object get() { return new Object() {}; } }");
        write("app", "B", "class B { Object value = A.get(); }");
        compile("app");

        write("lib", "A", "class A { static Object get() { return \"edited\"; } }");

        assertThat(compile("app").lines()).containsExactly("==> compiling A in lib/src/main/java");
        assertThat(classFile("lib", "A")).content(ISO_8859_1).contains("edited");
        assertThat(classFile("lib", "A$1")).doesNotExist();
        assertThat(compile("app")).isEmpty();
    }

    @Test
    void changedConstantReachesEveryCopyEvenInAModuleThatIsCompiledLater() throws IOException {
        String constants = "class A { static final String X = \"%s\"; interface Nested { String Y = X; } }";
        write("lib", "A", constants.formatted("before"));
        write("lib", "Sub", "class Sub extends A {}");
        write("lib", "Sum", "class Sum { static final String Z = A.X + 1; }");
        write("lib", "Impl", "import p.A.Nested; class Impl implements Nested {}");
        write("lib", "Label", "@interface Label { String value(); }");
        List<String> uses = List.of("A.Nested.Y", "Sub.X", "Sum.Z", "Impl.Y");
        for (int i = 0; i < uses.size(); i++) {
            write("app", "User" + i, "@Label(" + uses.get(i) + ") class User" + i + " {}");
        }
        compile("app");

        write("lib", "A", constants.formatted("edited"));
        compile("lib");
        compile("app");

        for (int i = 0; i < uses.size(); i++) {
            assertThat(classFile("app", "User" + i)).content(ISO_8859_1).contains("edited");
        }
    }

    @Test
    void callerOfARemovedMethodFailsUntilItIsFixedEvenIfItNeverNamesTheType() throws IOException {
        write("lib", "A", "class A { int size() { return 0; } }");
        write("lib", "Factory", "class Factory { static A create() { return new A(); } }");
        write("lib", "B", "class B { int size = Factory.create().size(); }");
        compile("lib");

        write("lib", "A", "class A {}");

        assertThat(compile("lib", false)).contains("B.java:1");
        assertThat(compile("lib", false)).contains("B.java:1");
    }

    @Test
    void deletedSourceLosesItsClassesAndFailsItsUsers() throws IOException {
        Path source = write("lib", "A", "class A { class Inner {} }");
        write("lib", "B", "class B extends A {}");
        compile("lib");

        Files.delete(source);

        assertThat(compile("lib", false)).contains("B.java:1");
        assertThat(classFile("lib", "A$Inner")).doesNotExist();
    }

    @Test
    void olderFileThatIsMovedIntoPlaceIsCompiled() throws IOException {
        Path backup = writeFile("A.bak", "package p; class A { String value = \"restored\"; }");
        Path source = write("lib", "A", "class A {}");
        compile("lib");

        Files.move(backup, source, REPLACE_EXISTING);
        compile("lib");

        assertThat(classFile("lib", "A")).content(ISO_8859_1).contains("restored");
    }

    @Test
    void typeThatDoesNotMatchItsFileIsRejected() throws IOException {
        write("lib", "A", "class A {} class Second {}");
        write("lib", "Empty", "");

        assertThat(compile("lib", false)).contains("one top-level type", "p/Second", "p/Empty");
    }

    /** Maven does not put the test classes that a test jar needs on the class path of its users. */
    @Test
    void testsOfAnotherModuleAreCompiledWithTheTestsThatTheyUse() throws IOException {
        writeFile("pom.xml", "<module>lib</module>\n<module>app</module>\n<module>system</module>\n");
        writeFile("system/pom.xml", "");
        writeFile(
                "app/target/test-classpath",
                root.resolve("lib/target/test-classes").toString());
        writeFile(
                "system/target/test-classpath",
                root.resolve("app/target/test-classes").toString());
        writeFile("lib/src/test/java/p/Fixture.java", "package p; class Fixture {}");
        writeFile("app/src/test/java/p/AppFixture.java", "package p; class AppFixture extends Fixture {}");

        assertThat(compile("system")).contains("Fixture in lib", "AppFixture in app");
    }

    private String compile(String module) throws IOException {
        return compile(module, true);
    }

    private String compile(String module, boolean succeeds) throws IOException {
        StringWriter output = new StringWriter();
        boolean result = new IncrementalCompiler(root, new PrintWriter(output)).compile(List.of(module));
        assertThat(result).as("%s", output).isEqualTo(succeeds);
        return output.toString();
    }

    private Path classFile(String module, String name) {
        return root.resolve(module + "/target/classes/p/" + name + ".class");
    }

    private Path write(String module, String name, String code) throws IOException {
        return writeFile(module + "/src/main/java/p/" + name + ".java", "package p; " + code);
    }

    private Path writeFile(String name, String content) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }
}
