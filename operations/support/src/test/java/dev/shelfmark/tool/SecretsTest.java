package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.failure.Secrets;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SecretsTest {

    /** A parser of URLs cuts a password at a character that should have been escaped, and quotes the piece. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HTTPS_PROXY | http://ann:first#second@proxy:3128 | at index 0 in: "first"      | at index 0 in: "[hidden]"
            https_proxy | http://ann:ab/cd@proxy:3128        | in: "ab" of the table       | in: "[hidden]" of the table
            HTTP_PROXY  | http://ann:4711?x@proxy:3128       | Connect to http://ann:4711  | Connect to http://ann:[hidden]
            ALL_PROXY   | http://ann:one@two#3@proxy:3128    | unknown host two            | unknown host [hidden]
            HTTP_PROXY  | ann:a%23b@proxy:3128               | ann:a%23b@proxy or a#b      | ann:[hidden]@proxy or [hidden]
            HTTP_PROXY  | http://proxy:3128                  | no answer from proxy:3128   | no answer from proxy:3128
            """)
    void noPieceOfAProxysPasswordIsShown(String variable, String url, String message, String shown) {
        assertThat(Secrets.inEnvironment(Map.of(variable, url)).hide(message)).isEqualTo(shown);
    }
}
