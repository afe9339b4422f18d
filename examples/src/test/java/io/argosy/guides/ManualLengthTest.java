package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Limits the length of the English manual. Words are counted as {@code wc -w} counts them. */
final class ManualLengthTest {

    private static final Pattern WORD = Pattern.compile("\\S+");

    @Test
    void readmeHasAtMost750Words() throws IOException {
        assertThat(countWords("README.md")).isLessThanOrEqualTo(750);
    }

    @Test
    void noGuideHasMoreThan2500Words() throws IOException {
        List<String> guides = Manual.pagesIn("docs/get-started", "docs/concepts", "docs/guides", "docs/operate");

        assertThat(guides)
                .isNotEmpty()
                .allSatisfy(guide -> assertThat(countWords(guide)).as(guide).isLessThanOrEqualTo(2_500));
    }

    @Test
    void manualHasFewerThan80000Words() throws IOException {
        List<String> pages = new ArrayList<>(Manual.pagesIn("docs"));
        pages.removeAll(Manual.pagesIn("docs/zh", "docs/adr", "docs/internals", "docs/reference/cli"));
        long words = 0;
        for (String page : pages) {
            words += countWords(page);
        }

        assertThat(words).isPositive().isLessThan(80_000);
    }

    private static long countWords(String page) throws IOException {
        return WORD.matcher(Files.readString(Page.ROOT.resolve(page))).results().count();
    }
}
