// Starts the image with Testcontainers' Kafka module in each of its modes:  node testcontainers.mjs IMAGE TAGGED_8 SECRETS
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { KafkaContainer } from "@testcontainers/kafka";

const [image, asVersion8, secrets] = process.argv.slice(2);
const secure = {
    port: 9096,
    sasl: { mechanism: "SCRAM-SHA-512", user: { name: "app", password: "app-secret" } },
    keystore: { content: readFileSync(`${secrets}/kafka.p12`), passphrase: "store-secret" },
};

// kcat's librdkafka may be too old for SCRAM, so the image's own client connects from the host's network.
const login = [
    "security.protocol=SASL_SSL", "sasl.mechanism=SCRAM-SHA-512", "sasl.username=app", "sasl.password=app-secret",
    "ssl.truststore.location=/secrets/kafka.pem",
].flatMap((setting) => ["--command-property", setting]);
const client = (input, ...words) => execFileSync(
    "docker", ["run", "--rm", "-i", "--network=host", "-v", `${secrets}:/secrets:ro`, image, ...words], { input, timeout: 90_000 });

for (const name of [image, asVersion8]) {
    for (const isSecure of [false, true]) {
        const builder = new KafkaContainer(name);
        const kafka = await (isSecure ? builder.withSaslSslListener(secure) : builder).start();
        try {
            const options = ["-b", `${kafka.getHost()}:${kafka.getMappedPort(isSecure ? secure.port : 9093)}`, ...isSecure ? login : []];
            client("apples", "produce", "orders", ...options);
            console.log(client("", "consume", "orders", "--from-beginning", "--max-messages", "1", ...options).toString().trim());
        } finally {
            await kafka.stop();
        }
    }
}
