package io.argosy.benchmarks.harness;

/** The languages of the documentation. */
enum DocumentationLanguage {
    ENGLISH,
    CHINESE;

    String selectTranslation(String english, String chinese) {
        return this == ENGLISH ? english : chinese;
    }
}
