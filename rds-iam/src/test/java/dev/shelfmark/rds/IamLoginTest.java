package dev.shelfmark.rds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.connection.CredentialsProvider.Address;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** For which region a token is signed. */
final class IamLoginTest {

    @ParameterizedTest
    @CsvSource({
        "kafka.c9akciq32rga.eu-central-1.rds.amazonaws.com, eu-central-1",
        "kafka.proxy-c9akciq32rga.us-gov-west-1.rds.amazonaws.com, us-gov-west-1",
        "kafka.c9akciq32rga.rds.cn-north-1.amazonaws.com.cn, cn-north-1"
    })
    void theRegionComesFromTheHost(String host, String region) throws SQLException {
        System.setProperty("aws.accessKeyId", "AKIDTEST");
        System.setProperty("aws.secretAccessKey", "of-no-worth");
        try {
            assertThat(new IamLogin()
                            .login(new Address(host, 5432, "kafka", "broker"))
                            .password())
                    .startsWith(host + ":5432/?")
                    .contains("%2F" + region + "%2Frds-db%2F");
        } finally {
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
    }

    @Test
    void anUnknownRegionIsNotGuessed() {
        assertThatThrownBy(() -> new IamLogin().login(new Address("db.example.com", 5432, "kafka", "broker")))
                .hasMessageContaining("jdbc.credentials.provider.config");
        assertThatThrownBy(() -> new IamLogin().configure("region=eu-central-1"))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
