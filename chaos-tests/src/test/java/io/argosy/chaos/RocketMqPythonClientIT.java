package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The unmodified Python client; skipped, visibly, where it cannot be installed. */
@ExtendWith(SharedCluster.class)
class RocketMqPythonClientIT {

    private static final int MESSAGES = 60;

    private static PythonClient python;

    @BeforeAll
    static void installClient() throws Exception {
        python = PythonClient.find();
    }

    @Test
    void pythonClientSendsAndReceives(TestCluster cluster) throws Exception {
        String printed =
                python.run(150, "roundtrip.py", cluster.endpoints(), "python-topic", Integer.toString(MESSAGES));

        JsonNode result = new ObjectMapper().readTree(printed.substring(printed.indexOf("{\"acknowledged\"")));
        assertThat(result.get("acknowledged")).hasSize(MESSAGES);
        List<String> bodies = new ArrayList<>();
        result.get("simple").forEach(body -> bodies.add(body.asText()));
        assertThat(bodies).hasSize(MESSAGES).doesNotHaveDuplicates();
    }
}
