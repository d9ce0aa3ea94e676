// Each mistake has a set-up, which must succeed, the mistake itself, which the node may hold back, and a check after the restart.
// `state` is passed from one to the next. The mistake's process is killed when its time is up.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { MIB } from "./node.mjs";

const range = count => [...Array(count).keys()];
const ignore = () => undefined;
const PERSISTENT = { clean: false, properties: { sessionExpiryInterval: 3600 } };

/** Runs a step in several loops, each until it fails. */
function repeat(red, loops, step, max = Infinity) {
    let next = 0;
    return Promise.all(range(loops).map(async () => {
        try {
            while (next < max) {
                await step(next++);
            }
        } catch (error) {
            red.note(error);
        }
    }));
}

async function declareFanOut(red, name, count) {
    const channel = await red.channel();
    await channel.assertExchange(name, "fanout");
    for (const index of range(count)) {
        await channel.assertQueue(`${name}-${index}`);
        await channel.bindQueue(`${name}-${index}`, name, "");
    }

    return channel;
}

async function expectMessages(red, name, queues, count) {
    const channel = await red.channel();
    for (const index of range(queues)) {
        const { messageCount } = await channel.checkQueue(`${name}-${index}`);
        assert.ok(messageCount >= count, `${name}-${index} has ${messageCount} of ${count} confirmed messages`);
    }
}

async function produceRows(red, topic, count, valueOf) {
    await red.createTopic(topic);
    await (await red.producer()).send({ topic, messages: range(count).map(id => ({ key: `${id}`, value: JSON.stringify(valueOf(id)) })) });
}

export const mistakes = {
    "unread-backlog": {
        async prepare(red) {
            const channel = await declareFanOut(red, "unread", 1);
            await channel.assertQueue("unread-transient", { durable: false });
            await channel.bindQueue("unread-transient", "unread", "");
        },
        async make(red, state) {
            const channel = await red.channel();
            const body = randomBytes(30_000);
            await repeat(red, 200, () => channel.send("unread", "", body).then(() => state.done++), 40_000 * state.scale);
        },
        check: (red, state) => expectMessages(red, "unread", 1, state.done),
    },

    "unread-subscriptions": {
        async prepare(red) {
            const topic = { Name: "news", Subscriptions: range(50).map(index => ({ Name: `s${index}` })) };
            await red.http("POST", "/rabbitmq/api/azure-config", { UserConfig: { Namespaces: [{ Name: "red", Topics: [topic] }] } });
        },
        async make(red, state) {
            const producer = await red.producer();
            const messages = range(5000).map(() => ({ value: "n" }));
            await repeat(red, 1, () => producer.send({ topic: "queue.news", messages }).then(() => { state.done += messages.length; }), 12);
        },
        async check(red, state) {
            const channel = await red.channel();
            while ((await channel.checkQueue("news/subscriptions/s49")).messageCount < state.done) {
                await delay(500);
            }
        },
    },

    "unacknowledged": {
        prepare: red => declareFanOut(red, "held", 40),
        async make(red, state) {
            const [publisher, consumer] = [await red.channel(), await red.channel()];
            await Promise.all(range(40).map(index => consumer.consume(`held-${index}`, ignore)));

            // Discards the deliveries without parsing them, which is faster.
            consumer.connection.stream.removeAllListeners("readable").on("data", ignore).resume();
            await repeat(red, 1000, () => publisher.send("held", "", Buffer.from("h")).then(() => state.done++), 100_000);
        },
        check: (red, state) => expectMessages(red, "held", 40, state.done),
    },

    "leaked-connections": {
        make: (red, state) => Promise.all([() => red.amqp(), () => red.mqtt(), () => red.admin()]
            .map(connect => repeat(red, 8, () => connect().then(() => state.done++), 6000))),
    },

    "leaked-channels": {
        make: (red, state) => repeat(red, 4, async () => {
            const connection = await red.amqp();
            await Promise.all(range(2000).map(() => connection.createChannel().then(() => state.done++)));
        }),
    },

    "leaked-links": {
        prepare: red => declareFanOut(red, "linked", 1),
        make: (red, state) => repeat(red, 4, async () => {
            const connection = await red.amqp10();
            const links = range(500).map(() => connection.open_receiver("/queues/linked-0"));
            await Promise.all(links.map(link => once(link, "receiver_open")));
            assert.ok(links.at(-1).source?.address, "a link was refused");
            state.done += links.length;
        }),
    },

    "leaked-queues": {
        make: (red, state) => repeat(red, 24, async worker => {
            const channel = await red.channel();
            for (let index = 0; ; index++) {
                const { queue } = await channel.assertQueue(`leaked-${worker}-${index}`, { durable: worker % 2 === 0 });
                await channel.send("", queue, Buffer.from("q"));
                state.done++;
                state.ofFirst = worker === 0 ? index + 1 : state.ofFirst;
            }
        }),
        check: (red, state) => expectMessages(red, "leaked-0", state.ofFirst ?? 0, 1),
    },

    "leaked-topics": {
        async make(red, state) {
            const admin = await red.admin();
            await repeat(red, 1, async index => {
                await admin.createTopics({ topics: [{ topic: `leak-${index}`, numPartitions: 200 }], timeout: 30_000 })
                    .catch(error => Promise.reject(error.errors?.[0] ?? error));
                state.done++;
            });
        },
        async check(red, state) {
            assert.ok((await (await red.admin()).listTopics()).filter(name => name.startsWith("leak-")).length >= state.done);
        },
    },

    "leaked-sessions": {
        make: (red, state) => repeat(red, 16, async index => {
            const client = await red.mqtt({ clientId: `leaked-${index}`, ...PERSISTENT });
            await client.subscribeAsync(range(50).map(sensor => `site/${index}/${sensor}/#`), { qos: 1 });
            await client.endAsync();
            state.done++;
            state.last = index;
        }),
        async check(red, state) {
            assert.ok(!state.done || (await red.mqtt({ clientId: `leaked-${state.last}`, ...PERSISTENT })).connackPacket.sessionPresent);
        },
    },

    "leaked-consumers": {
        prepare: red => produceRows(red, "polled", 20, id => ({ id, text: "p".repeat(45_000) })),
        make: (red, state) => repeat(red, 4, async index => {
            const instance = `/rest/consumers/leaked/instances/c${index}`;
            await red.http("POST", "/rest/consumers/leaked", { "name": `c${index}`, "auto.offset.reset": "earliest" });
            await red.http("POST", `${instance}/assignments`, { partitions: [{ topic: "polled", partition: 0 }] });
            state.done++;
        }),
        check: async red => assert.equal(await red.countRecords("polled"), 20),
    },

    "retained-messages": {
        async make(red, state) {
            const client = await red.mqtt();
            const body = randomBytes(200_000);
            await repeat(red, 1, index => client.publishAsync(`kept/${index}`, body, { qos: 1, retain: true }).then(() => state.done++));
        },
        async check(red, state) {
            const client = await red.mqtt();
            let count = 0;
            await client.on("message", () => count++).subscribeAsync("kept/#");
            while (count < state.done) {
                await delay(100);
            }
        },
    },

    "large-messages": {
        prepare: red => Promise.all([declareFanOut(red, "large", 1), red.createTopic("large")]),
        async make(red, state) {
            const body = randomBytes(15 * MIB);
            const records = range(30).map(() => ({ value: "r".repeat(300_000) }));
            const json = Buffer.from(JSON.stringify({ records }));
            await Promise.all([
                repeat(red, 40, () => red.channel().then(one => one.send("large", "", body)).then(() => state.done++), 40 * state.scale),
                repeat(red, 300, () => red.mqtt().then(one => one.publishAsync("large", body.subarray(0, 1_000_000), { qos: 1 })), 300),
                repeat(red, 30, () => red.http("POST", "/rest/topics/large", json), 30),
            ]);
        },
        check: (red, state) => expectMessages(red, "large", 1, state.done),
    },

    "wide-fan-out": {
        prepare: red => declareFanOut(red, "wide", 100),
        async make(red, state) {
            const publisher = await red.channel();
            await repeat(red, 4, async index => {
                const consumer = await red.channel();
                await consumer.consume(`wide-${index}`, ignore);
                consumer.stall();
            }, 100);
            await repeat(red, 1, () => publisher.send("wide", "", randomBytes(10 * MIB)).then(() => state.done++), 2);
        },
        check: (red, state) => expectMessages(red, "wide", 100, state.done),
    },

    "heavy-queries": {
        prepare: red => produceRows(red, "rows", 10_000, id => ({ id, text: `row ${id}` })),
        async make(red, state) {
            const query = sql => red.http("POST", "/sql/query-stream", { sql }).then(() => state.done++, red.note).then(() => delay(200));
            await Promise.all([
                repeat(red, 3, () => query(`SELECT id, RPAD(text, 50000, 'x') AS wide FROM "rows" ORDER BY wide;`)),
                repeat(red, 3, () => query(`SELECT COUNT(DISTINCT a.text || b.text) FROM "rows" a CROSS JOIN "rows" b;`)),
                red.http("POST", "/sql/ksql", {
                    ksql: "CREATE STREAM source (id INT, text STRING) WITH (KAFKA_TOPIC='rows', VALUE_FORMAT='JSON');" + range(3).map(one =>
                        `CREATE TABLE t${one} AS SELECT id, MAX(RPAD(text, 30000, 'x')) AS wide FROM source GROUP BY id;`).join(""),
                    streamsProperties: { "auto.offset.reset": "earliest" },
                }).then(() => state.done++, red.note),
            ]);
        },
        check: async red => assert.equal(await red.countRecords("rows"), 10_000),
    },

    "heavy-connector": {
        async make(red, state) {
            const text = { "type": "string", "arg.properties": { options: ["g".repeat(100_000)] } };
            await red.http("PUT", "/connect/connectors/heavy/config", {
                "connector.class": "Datagen", "kafka.topic": "generated", "tasks.max": "64", "max.interval": "0", "iterations": "300",
                "schema.string": JSON.stringify({ type: "record", name: "row", fields: [{ name: "text", type: text }] }),
            });
            state.done++;
            await delay(2 ** 30);
        },
        check: async (red, state) => assert.ok(!state.done || (await red.http("GET", "/connect/connectors")).includes("heavy")),
    },
};
