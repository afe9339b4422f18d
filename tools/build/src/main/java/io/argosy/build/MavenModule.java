package io.argosy.build;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** A module of the build, named by its directory, with the text of its POM. */
record MavenModule(String name, Path directory, String pom) {

    /** Returns the modules in the order of pom.xml, which lists every module after its dependencies. */
    static List<MavenModule> list(Path root) throws IOException {
        List<MavenModule> modules = new ArrayList<>();
        for (String name : elements("module", Files.readString(root.resolve("pom.xml")))) {
            Path directory = root.resolve(name);
            modules.add(new MavenModule(name, directory, Files.readString(directory.resolve("pom.xml"))));
        }
        return modules;
    }

    SourceSet code() {
        return new SourceSet(directory.resolve("src/main/java"), directory.resolve("target/classes"));
    }

    SourceSet tests() {
        return new SourceSet(directory.resolve("src/test/java"), directory.resolve("target/test-classes"));
    }

    boolean dependsOn(MavenModule other) {
        return !dependenciesOn(other).isEmpty();
    }

    boolean usesTestsOf(MavenModule other) {
        return dependenciesOn(other).stream().anyMatch(dependency -> dependency.contains("test-jar"));
    }

    /** Returns the XML of each dependency on the other module. */
    List<String> dependenciesOn(MavenModule other) {
        // The first artifact ID is the parent's.
        String artifact = elements("artifactId", other.pom).get(1);
        return elements("dependency", pom).stream()
                .filter(dependency -> elements("artifactId", dependency).get(0).equals(artifact))
                .toList();
    }

    private static List<String> elements(String tag, String xml) {
        return Pattern.compile("(?s)<" + tag + ">(.*?)</" + tag + ">")
                .matcher(xml)
                .results()
                .map(element -> element.group(1))
                .toList();
    }
}
