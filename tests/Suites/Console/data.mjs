import kafkajs from "kafkajs";
import { sendMetrics } from "./telemetry.mjs";
import { commitOffsets } from "./wire.mjs";

const { Kafka, CompressionTypes, logLevel } = kafkajs;
process.env.KAFKAJS_NO_PARTITIONER_WARNING = "1";

const places = ["Ghent", "Aarhus", "Porto", "Graz", "Turku"];

/** Values that would do something in a page that takes them for markup, or would make it slow or unreadable. */
export const hostile = {
    markup: `<script>window.struck = 1</script><img src=x onerror="window.struck = 2"><a href="javascript:window.struck = 3">x</a>`,
    turned: "\u202Eright to left \u2067mark\u2069s\u202C and \u0000 controls",
    large: JSON.stringify({ items: Array.from({ length: 14_000 }, (_, item) => ({ item, name: `part ${item}`, text: "<b>bold</b>".repeat(4) })) }),
    deep: "[".repeat(20_000),
};

const order = (number) => ({
    key: `customer-${number % 97}`,
    value: JSON.stringify({ order: 900719925474099100 + number, customer: { id: number % 97, city: places[number % 5] }, items: (number % 4) + 1, total: ((number * 7919) % 50_000) / 100 }),
    headers: { trace: `${(number * 2654435761) % 4294967296}`.padStart(10, "0") },
});

/** What a small shop would have: topics, records that go on coming, groups of all types, an open transaction, users, rules and quotas. */
export class Shop {
    #stops = [];

    constructor(cluster) {
        this.cluster = cluster;
        this.kafka = new Kafka({ brokers: cluster.bootstrap, clientId: "shop", logLevel: logLevel.NOTHING, retry: { retries: 20, initialRetryTime: 200, maxRetryTime: 2000 } });
    }

    async open() {
        const admin = this.kafka.admin();
        await admin.connect();
        const topic = (name, numPartitions, configEntries = []) => ({ topic: name, numPartitions, replicationFactor: 3, configEntries });
        await admin.createTopics({ waitForLeaders: true, timeout: 60_000, topics: [
            topic("orders", 6), topic("payments", 3, [{ name: "retention.ms", value: "86400000" }]), topic("customers", 3, [{ name: "cleanup.policy", value: "compact" }]), topic("strange.values", 1, [{ name: "max.message.bytes", value: "8000000" }]),
        ] });
        await admin.disconnect();
        await this.#write();
        await Promise.all([this.#read("billing", "orders"), this.#read("reports", "payments"), this.#transact()]);
        this.cluster.leave("consume", "--topic", "orders", "--group", "shipping", "--command-property", "group.protocol=consumer");
        this.cluster.leave("share-consume", "--topic", "orders", "--group", "packers");
        this.#rules();
        this.cluster.run("", "client-metrics", "--alter", "--name", "all", "--metrics", "*", "--interval", "10000");
        await sendMetrics(this.cluster.port, "shop", "org.apache.kafka.consumer.fetch.manager.records.lag.max", 12);
    }

    async #write() {
        const producer = this.kafka.producer();
        await producer.connect();
        let number = 0;
        const send = async (records) => {
            const messages = Array.from({ length: records }, () => order(number++));
            await producer.sendBatch({ compression: CompressionTypes.GZIP, topicMessages: [{ topic: "orders", messages }, { topic: "payments", messages: messages.slice(0, records / 4) }, { topic: "customers", messages: messages.slice(0, 5) }] });
        };
        for (let batch = 0; batch < 10; batch++) {
            await send(500);
        }

        await producer.send({ topic: "strange.values", messages: Object.entries(hostile).map(([key, value]) => ({ key, value, headers: { [hostile.markup]: hostile.markup } })) });
        await producer.send({ topic: "strange.values", messages: [{ key: null, value: null }, { key: "bytes", value: Buffer.from([0xff, 0xfe, 0x00, 0x80]) }, { key: hostile.markup, value: "" }] });
        this.#every(250, () => send(40));
        this.#stops.push(() => producer.disconnect());
    }

    async #read(groupId, topic) {
        const consumer = this.kafka.consumer({ groupId, sessionTimeout: 20_000 });
        await consumer.connect();
        await consumer.subscribe({ topic, fromBeginning: true });
        await consumer.run({ eachMessage: async () => undefined });
        this.#stops.push(() => consumer.disconnect());
    }

    /** A transaction that nobody ends. */
    async #transact() {
        const producer = this.kafka.producer({ transactionalId: "invoices-1", idempotent: true, maxInFlightRequests: 1, transactionTimeout: 800_000 });
        await producer.connect();
        const transaction = await producer.transaction();
        await transaction.send({ topic: "payments", messages: [order(1), order(2)] });
    }

    #rules() {
        this.cluster.run("secret of alice\n", "users", "--add", "--user", "alice");
        this.cluster.run("secret of bob\n", "users", "--add", "--user", "bob", "--mechanism", "SCRAM-SHA-256");
        this.cluster.run("", "acls", "--add", "--allow-principal", "User:alice", "--consumer", "--topic", "orders", "--group", "billing");
        this.cluster.run("", "acls", "--add", "--deny-principal", "User:bob", "--operation", "Delete", "--topic", "*");
        this.cluster.run("", "quotas", "--set", "producer_byte_rate=10485760", "--user", "alice");
        this.cluster.run("", "quotas", "--set", "consumer_byte_rate=52428800", "--client-defaults");
    }

    /** Does something again and again; what a killed node makes of it is no matter here. */
    #every(ms, work) {
        let ended = false;
        const turn = () => !ended && void work().catch(() => undefined).finally(() => setTimeout(turn, ms));
        turn();
        this.#stops.unshift(() => (ended = true));
    }

    /** Topics of four partitions with one replica each, and groups that have read one of them. */
    async createMany(topics, groups) {
        const admin = this.kafka.admin();
        await admin.connect();
        await admin.fetchOffsets({ groupId: "group-0" }); // has the cluster make the topic of offsets
        for (let first = 0; first < topics; first += 500) {
            await admin.createTopics({ waitForLeaders: false, timeout: 120_000, topics: Array.from({ length: 500 }, (_, index) => ({ topic: `many-${first + index}`, numPartitions: 4, replicationFactor: 1 })) });
        }

        await commitOffsets(this.cluster.bootstrap.map((address) => Number(address.split(":")[1])), Array.from({ length: groups }, (_, index) => ({ group: `group-${index}`, topic: `many-${index}` })));
        await admin.disconnect();
    }

    async close() {
        await Promise.race([Promise.allSettled(this.#stops.map(async (stop) => stop())), new Promise((done) => setTimeout(done, 5000))]);
    }
}
