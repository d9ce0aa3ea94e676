// Event Grid. `run` sets GRID_PORTS to the nodes' listeners, and MANAGEMENT_PORT to the API that declares topics.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import {
    AzureKeyCredential, AzureSASCredential, EventGridDeserializer, EventGridPublisherClient, generateSharedAccessSignature, isSystemEvent,
} from "@azure/eventgrid";
import { EventGridReceiverClient, EventGridSenderClient } from "@azure/eventgrid-namespaces";
import { eventually, KEY, receive, scenario } from "./support.mjs";

const PORTS = process.env.GRID_PORTS.split(",");
const OPTIONS = { allowInsecureConnection: true, retryOptions: { maxRetries: 0 } };
const key = new AzureKeyCredential(KEY);
const deserializer = new EventGridDeserializer();

const address = (node) => `http://127.0.0.1:${PORTS[node % PORTS.length]}`;

const publisher = (topic, schema, credential = key) =>
    new EventGridPublisherClient(`${address(2)}/${topic}/api/events`, schema, credential, OPTIONS);

/** Declares a topic with subscriptions, and returns its name. */
async function declare(scope, settings, ...subscriptions) {
    const topic = scope.name();
    const entries = [{ topic, ...settings }, ...subscriptions.map((fields, index) => ({ topic, subscription: `s${index}`, ...fields }))];
    const response = await fetch(`http://127.0.0.1:${process.env.MANAGEMENT_PORT}/api/event-grid`,
        { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(entries) });
    assert.equal((await response.json()).created, entries.length);
    return topic;
}

/** Starts a receiver that consents to both handshakes. Its `next` returns the body of a delivery. */
async function webhook(scope) {
    const bodies = [];
    const server = createServer(async (request, response) => {
        const body = await text(request);
        if (request.method === "OPTIONS") {
            response.setHeader("WebHook-Allowed-Origin", request.headers["webhook-request-origin"]);
        } else if (request.headers["aeg-event-type"] === "SubscriptionValidation") {
            const [event] = await deserializer.deserializeEventGridEvents(body);
            assert.ok(isSystemEvent("Microsoft.EventGrid.SubscriptionValidationEvent", event));
            response.write(JSON.stringify({ validationResponse: event.data.validationCode }));
        } else {
            bodies.push(body);
        }
        response.end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    scope.own(server);
    return { endpoint: `http://127.0.0.1:${server.address().port}/`, next: () => eventually(() => bodies.shift() ?? assert.fail("none")) };
}

export default function grid() {
    scenario("an event reaches webhooks in both schemas, and a queue", async (scope) => {
        const [plain, cloud, queue] = [await webhook(scope), await webhook(scope), await scope.queue()];
        const topic = await declare(scope, { inputSchema: "EventGridSchema" }, { endpoint: plain.endpoint },
            { endpoint: cloud.endpoint, deliverySchema: "CloudEventSchemaV1_0" }, { serviceBus: queue.name });
        const sent = { id: "1", subject: "é", eventType: "Paid", dataVersion: "2", eventTime: new Date(1e12), data: { total: 5 } };

        await publisher(topic, "EventGrid").send([sent]);

        const [{ topic: source, metadataVersion, ...received }] = await deserializer.deserializeEventGridEvents(await plain.next());
        assert.deepEqual([received, metadataVersion], [sent, "1"]);
        const [converted] = await deserializer.deserializeCloudEvents(await cloud.next());
        assert.deepEqual([converted.source, converted.type, converted.time, converted.data], [source, "Paid", sent.eventTime, sent.data]);
        assert.deepEqual((await deserializer.deserializeEventGridEvents((await receive(queue.receiver))[0].body))[0].data, sent.data);
    });

    scenario("CloudEvents keep binary data and extensions, and custom events stay unchanged", async (scope) => {
        const { endpoint, next } = await webhook(scope);
        const data = Uint8Array.of(0, 255);

        await publisher(await declare(scope, { inputSchema: "CloudEventSchemaV1_0" }, { endpoint }), "CloudEvent")
            .send([{ source: "shop", type: "Scan", datacontenttype: "image/png", data, extensionAttributes: { tenant: 7 } }]);
        const [event] = await deserializer.deserializeCloudEvents(await next());
        await publisher(await declare(scope, { inputSchema: "CustomEventSchema" }, { endpoint }), "Custom").send([{ any: [1] }]);

        assert.deepEqual([[...event.data], event.extensionAttributes], [[...data], { tenant: 7 }]);
        assert.equal(await next(), '[{"any":[1]}]');
    });

    scenario("a token is valid for its topic until it expires", async (scope) => {
        const [topic, other] = [await declare(scope, {}), await declare(scope, {})];
        const send = async (signed, lifetimeMs) => publisher(topic, "CloudEvent", new AzureSASCredential(
            await generateSharedAccessSignature(`${address(0)}/${signed}/api/events`, key, new Date(Date.now() + lifetimeMs))))
            .send([{ source: "shop", type: "Paid" }]);

        await send(topic, 3_600_000);

        await assert.rejects(send(topic, -60_000), { statusCode: 401, message: /expired/ });
        await assert.rejects(send(other, 3_600_000), { statusCode: 401, message: /is for/ });
        await assert.rejects(publisher("absent", "CloudEvent").send([{ source: "s", type: "t" }]), { statusCode: 404, code: "NotFound" });
    });

    scenario("pulled events are acknowledged, released, renewed and rejected on any node", async (scope) => {
        const topic = await declare(scope, {}, { pull: true });
        const [first, second] = [0, 1].map((node) => new EventGridReceiverClient(address(node), key, topic, "s0", OPTIONS));
        const sender = new EventGridSenderClient(address(2), key, topic, OPTIONS);
        const event = (id) => ({ id, source: "shop", type: "Paid", specVersion: "1.0", data: { id } });
        await sender.sendEvents(event("a"));
        await sender.sendEvents([event("b"), event("c")]);

        const { details } = await first.receiveEvents({ maxEvents: 10, maxWaitTime: 10 });
        const [a, b, c] = details.map((one) => one.brokerProperties.lockToken);

        assert.deepEqual(details.map((one) => one.event.data.id), ["a", "b", "c"]);
        assert.deepEqual((await second.renewEventLocks([a, b])).succeededLockTokens, [a, b]);
        assert.deepEqual((await second.acknowledgeEvents([a])).succeededLockTokens, [a]);
        assert.deepEqual((await first.rejectEvents([a, b])).failedLockTokens.map((one) => one.error.code), ["TokenLost"]);
        assert.deepEqual((await second.releaseEvents([c], { releaseDelay: "10" })).succeededLockTokens, [c]);
        const [again] = (await second.receiveEvents({ maxEvents: 10 })).details;
        assert.deepEqual([again.event.id, again.brokerProperties.deliveryCount], ["c", 2]);
        await assert.rejects(new EventGridReceiverClient(address(0), key, topic, "absent", OPTIONS).receiveEvents(), { statusCode: 410 });
    });
}
