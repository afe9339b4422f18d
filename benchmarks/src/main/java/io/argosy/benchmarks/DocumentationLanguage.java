package io.argosy.benchmarks;

/** The languages of the documentation. */
enum DocumentationLanguage {
    ENGLISH,
    CHINESE;

    String pick(String english, String chinese) {
        return this == ENGLISH ? english : chinese;
    }
}
