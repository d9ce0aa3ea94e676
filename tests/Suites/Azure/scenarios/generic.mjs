// A generic AMQP 1.0 client, which addresses queues and topics by name.
import assert from "node:assert/strict";
import { once } from "node:events";
import { earliestEventPosition } from "@azure/event-hubs";
import rhea from "rhea";
import { bodies, eventually, peekAll, range, receive, scenario, withBodies } from "./support.mjs";

async function send(connection, address, messages) {
    const [sender, outcomes] = [connection.open_sender(address), []];
    ["accepted", "rejected", "released"].forEach((outcome) => sender.on(outcome, () => outcomes.push(outcome)));
    await once(sender, "sendable");
    messages.forEach((message) => sender.send(message));
    await eventually(() => assert.equal(outcomes.length, messages.length));
    assert.deepEqual(new Set(outcomes), new Set(["accepted"]));
}

function listen(connection, source, options = {}) {
    const [receiver, arrived] = [connection.open_receiver({ source, ...options }), []];
    receiver.on("message", ({ message, delivery }) => arrived.push({ ...message, delivery }));
    const until = (count) => eventually(() => {
        assert.equal(arrived.length, count);
        return arrived;
    });
    return { receiver, until };
}

async function drain(receiver, credit) {
    receiver.drain = true;
    receiver.add_credit(credit);
    await once(receiver, "receiver_drained");
    receiver.drain = false;
}

export default function generic() {
    scenario("a queue delivers what a generic client sent, with its types", async (scope) => {
        const { name, receiver } = await scope.queue();
        const message = {
            body: { list: [1, "two"], bytes: Buffer.from([0, 255]) }, message_id: 7, subject: "s", durable: true, priority: 6,
            application_properties: { when: new Date(1_700_000_000_123), n: -1 }, creation_time: new Date(1_700_000_000_456),
        };
        await send(await scope.connect(0), name, [message, ...withBodies(range(500))]);
        const [first, ...others] = await listen(await scope.connect(1), name).until(501);
        assert.deepEqual(Object.fromEntries(Object.keys(message).map((field) => [field, first[field]])), message);
        assert.deepEqual(bodies(others), range(500));
        await eventually(async () => assert.deepEqual(await peekAll(receiver), []));
    });

    scenario("released, modified and rejected messages return or are dead-lettered", async (scope) => {
        const { name, sender, deadLetters } = await scope.queue();
        await sender.sendMessages({ body: "stubborn" });
        const { until } = listen(await scope.connect(1), name, { autoaccept: false });
        (await until(1))[0].delivery.release();
        (await until(2))[1].delivery.modified({ delivery_failed: true });
        const deliveries = await until(3);
        assert.deepEqual(deliveries.map((message) => message.delivery_count ?? 0), [0, 0, 1]);
        deliveries[2].delivery.reject({ condition: "app:invalid", description: "no" });
        assert.deepEqual(bodies(await receive(deadLetters)), ["stubborn"]);
    });

    scenario("credit limits deliveries, and a drain uses up the rest", async (scope) => {
        const [{ name }, connection] = [await scope.queue(), await scope.connect(1)];
        for (const address of [name, scope.hub()]) {
            await send(connection, address, withBodies(range(5)));
            const { receiver, until } = listen(connection, address, { credit_window: 0 });
            receiver.add_credit(2);
            await until(2);
            await drain(receiver, 10);
            assert.deepEqual([bodies(await until(5)).sort(), receiver.credit], [range(5), 0]);
        }
    });

    scenario("a Kafka topic is reached by its name, also by Event Hubs clients", async (scope) => {
        const [hub, connection, events] = [scope.hub(), await scope.connect(0), []];
        const keyed = { message_annotations: { "x-opt-partition-key": "device" } };
        await send(connection, hub, withBodies(range(200), keyed));
        const all = await listen(await scope.connect(1), hub).until(200);
        assert.deepEqual(bodies(all), range(200));
        const selector = rhea.filter.selector("amqp.annotation.x-opt-offset > '@latest'");
        const late = listen(connection, { address: hub, filter: selector });
        await once(late.receiver, "receiver_open");
        await scope.producer(hub).sendBatch(withBodies([200]), { partitionKey: "device" });
        assert.equal((await late.until(1))[0].message_annotations["x-opt-sequence-number"], 200);
        const handlers = { processEvents: async (batch) => events.push(...batch), processError: async (error) => events.push(error) };
        scope.consumer(hub).subscribe(handlers, { startPosition: earliestEventPosition, maxBatchSize: 100 });
        await eventually(() => assert.deepEqual(bodies(events), range(201)));
    });

    scenario("a Service Bus topic and its subscription are reached by their paths", async (scope) => {
        const [{ name }, connection] = [await scope.topic({ all: {} }), await scope.connect(0)];
        await send(connection, name, withBodies(["news"]));
        assert.deepEqual(bodies(await listen(connection, `${name}/Subscriptions/all`).until(1)), ["news"]);
    });

    scenario("a wrong key and a missing address are errors", async (scope) => {
        await assert.rejects(scope.connect(0, "wrong"), { condition: "amqp:unauthorized-access" });
        const sender = (await scope.connect()).open_sender("missing");
        await once(sender, "sender_error");
        assert.equal(sender.error.condition, "amqp:not-found");
    });
}
