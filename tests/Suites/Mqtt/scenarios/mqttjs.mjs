import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { scenario } from "./support.mjs";

const closed = (client) => new Promise((resolve) => client.once("close", resolve));

for (const [scheme, protocolVersion] of ["mqtt", "mqtts", "ws", "wss"].flatMap((scheme) => [[scheme, 4], [scheme, 5]])) {
    const check = (title, body) => scenario(`MQTT.js, ${scheme}, version ${protocolVersion === 4 ? "3.1.1" : 5}: ${title}`,
        ({ name, connect }) => body(name, (options) => connect(scheme, { protocolVersion, ...options })));
    const persistent = (clientId) => ({ clientId, clean: false, properties: { sessionExpiryInterval: 600 } });

    check("each QoS arrives in order, and large payloads are unchanged", async (name, connect) => {
        const [subscriber, publisher] = [await connect(), await connect()];
        await subscriber.subscribeAsync(`${name}/+/reading/#`, { qos: 2 });
        for (const qos of [0, 1, 2]) {
            const [topic, payloads] = [`${name}/küche/reading`, [0, 1, 200, 300_000, 5].map((size) => randomBytes(size))];
            await Promise.all(payloads.map((payload) => publisher.publishAsync(topic, payload, { qos })));
            for (const payload of payloads) {
                const message = await subscriber.next();
                assert.deepEqual([message.topic, message.qos, message.payload.equals(payload)], [topic, qos, true]);
            }
        }
    });

    check("a new subscriber gets the last retained message, unless it is deleted", async (name, connect) => {
        const publisher = await connect();
        for (const [level, text] of [["kept", "old"], ["kept", "new"], ["deleted", "old"], ["deleted", ""]]) {
            await publisher.publishAsync(`${name}/${level}`, text, { qos: 1, retain: true });
        }
        const subscriber = await connect();
        await subscriber.subscribeAsync(`${name}/#`, { qos: 1 });
        await publisher.publishAsync(`${name}/marker`, "end", { qos: 1 });
        const messages = [await subscriber.next(), await subscriber.next()];
        assert.deepEqual(messages.map(({ text, retain }) => [text, retain]), [["new", true], ["end", false]]);
    });

    check("a persistent session gets what it has missed", async (name, connect) => {
        const [first, publisher] = [await connect(persistent(name)), await connect()];
        await first.subscribeAsync(name, { qos: 2 });
        await first.endAsync();
        const texts = Array.from({ length: 50 }, (_, index) => `${index}`);
        await Promise.all(texts.map((text) => publisher.publishAsync(name, text, { qos: 2 })));
        const second = await connect(persistent(name));
        assert.deepEqual([first.connack.sessionPresent, second.connack.sessionPresent], [false, true]);
        for (const text of texts) {
            assert.equal((await second.next()).text, text);
        }
    });

    check("a takeover closes the first connection and publishes its will", async (name, connect) => {
        const watcher = await connect();
        await watcher.subscribeAsync(name, { qos: 1 });
        const first = await connect({ clientId: name, will: { topic: name, payload: "gone", qos: 1 } });
        await Promise.all([closed(first), connect({ clientId: name })]);
        assert.equal((await watcher.next()).text, "gone");
    });

    check("it reconnects and subscribes again by itself", async (name, connect) => {
        const [subscriber, publisher] = [await connect({ reconnectPeriod: 50 }), await connect()];
        await subscriber.subscribeAsync(name, { qos: 1 });
        subscriber.stream.destroy();
        await once(subscriber, "connect");
        await publisher.publishAsync(name, "back", { qos: 1, retain: true });
        assert.equal((await subscriber.next()).text, "back");
    });
}

scenario("MQTT.js: a shared subscription delivers each message to one member", async ({ name, connect }) => {
    const members = [await connect("mqtt", { protocolVersion: 5 }), await connect("ws")];
    const [publisher, received] = [await connect("mqtt"), []];
    const texts = Array.from({ length: 100 }, (_, index) => `${index}`);
    const all = new Promise((resolve) => members.forEach((member) =>
        member.on("message", (_, payload) => received.push([`${payload}`, member]) === texts.length && resolve())));
    await Promise.all(members.map((member) => member.subscribeAsync(`$share/workers/${name}`, { qos: 1 })));
    for (const text of texts) {
        await publisher.publishAsync(name, text, { qos: 1 });
    }
    await all;
    assert.deepEqual(received.map(([text]) => text).sort((left, right) => left - right), texts);
    assert.equal(new Set(received.map(([, member]) => member)).size, members.length);
});

scenario("MQTT.js: version 5's properties and topic aliases", async ({ name, connect }) => {
    const subscriber = await connect("wss", { protocolVersion: 5, properties: { topicAliasMaximum: 8 } });
    const publisher = await connect("mqtt", { protocolVersion: 5, autoAssignTopicAlias: true });
    const topics = [];
    subscriber.on("message", (topic) => topics.push(topic));
    await subscriber.subscribeAsync(name, { qos: 1, properties: { subscriptionIdentifier: 7 } });
    const sent = { payloadFormatIndicator: true, contentType: "text/plain", responseTopic: "replies", correlationData: Buffer.of(0, 255) };
    for (const text of ["assigns the aliases", "uses them"]) {
        await publisher.publishAsync(name, text, { qos: 1, properties: { ...sent, userProperties: { unit: ["C", "F"] } } });
        const { properties } = await subscriber.next();
        assert.deepEqual(Object.fromEntries(Object.keys(sent).map((key) => [key, properties[key]])), sent);
        assert.deepEqual([properties.subscriptionIdentifier, properties.userProperties.unit], [7, ["C", "F"]]);
    }
    assert.deepEqual(topics, [name, name]);
});
