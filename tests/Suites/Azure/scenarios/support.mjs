// What the scenarios share. `run` sets AZURE_PORTS to the nodes' AMQP ports, and creates the topics hub-0, hub-1 and so on.
import assert from "node:assert/strict";
import { once } from "node:events";
import { it } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { EventHubConsumerClient, EventHubProducerClient } from "@azure/event-hubs";
import { ServiceBusAdministrationClient, ServiceBusClient } from "@azure/service-bus";
import Long from "long";
import rhea from "rhea";

export const KEY_NAME = "suite";
export const KEY = process.env.AZURE_KEY;

// Ends a hang, even on a busy machine.
const TIMEOUT_MS = 60_000;
const PORTS = process.env.AZURE_PORTS.split(",").map(Number);
const NO_RETRIES = { retryOptions: { maxRetries: 0 } };
let names = 0;
let hubs = 0;

/** The clients and entities of one scenario. A node's index wraps around, so a scenario runs on a cluster of any size. */
class Scope {
    #cleanups = [];

    port = (node = 0) => PORTS[node % PORTS.length];

    connectionString = (node = 0, key = KEY) =>
        `Endpoint=sb://127.0.0.1:${this.port(node)};SharedAccessKeyName=${KEY_NAME};SharedAccessKey=${key};UseDevelopmentEmulator=true`;

    name = () => `entity-${++names}`;

    hub = () => `hub-${hubs++}`;

    admin = (node = 0, key = KEY) => new ServiceBusAdministrationClient(this.connectionString(node, key), NO_RETRIES);

    bus = (node = 0, key = KEY) => this.own(new ServiceBusClient(this.connectionString(node, key), NO_RETRIES));

    producer = (hub, node = 0, key = KEY) => this.own(new EventHubProducerClient(this.connectionString(node, key), hub, NO_RETRIES));

    consumer = (hub, node = 1, group = "$Default") =>
        this.own(new EventHubConsumerClient(group, this.connectionString(node), hub, NO_RETRIES));

    /** Creates a queue, with a sender on the first node and a receiver on the second. */
    async queue(options = {}, receiverOptions = {}) {
        const { name } = await this.admin(2).createQueue(this.name(), options);
        const bus = this.bus(1);
        const receiver = bus.createReceiver(name, { maxAutoLockRenewalDurationInMs: 0, ...receiverOptions });
        const deadLetters = bus.createReceiver(name, { subQueueType: "deadLetter" });
        return { name, bus, sender: this.bus(0).createSender(name), receiver, deadLetters };
    }

    /** Creates a topic with a subscription for each entry, and returns their receivers by name. */
    async topic(subscriptions) {
        const [admin, bus, receivers] = [this.admin(2), this.bus(1), {}];
        const { name } = await admin.createTopic(this.name());
        for (const [subscription, options] of Object.entries(subscriptions)) {
            await admin.createSubscription(name, subscription, options);
            receivers[subscription] = bus.createReceiver(name, subscription);
        }
        return { name, bus, sender: this.bus(0).createSender(name), receivers };
    }

    /** Opens a generic client's connection with SASL PLAIN. */
    async connect(node = 0, password = KEY) {
        const options = { host: "127.0.0.1", port: this.port(node), username: KEY_NAME, password, reconnect: false };
        const connection = rhea.create_container().connect(options);
        connection.on("disconnected", () => {});
        await Promise.race([
            once(connection, "connection_open"),
            once(connection, "connection_error").then(([context]) => Promise.reject(context.error)),
        ]);
        return this.own(connection);
    }

    own(client) {
        this.#cleanups.unshift(() => client.close());
        return client;
    }

    async close() {
        for (const cleanup of this.#cleanups) {
            await cleanup();
        }
    }
}

/** Waits until every node has started its services, which can outlast a request's timeout on a busy machine. */
export function warmUp() {
    const scope = new Scope();
    return Promise.all(PORTS.map((_, node) => eventually(async () => {
        const { name } = await scope.admin(node).createQueue(scope.name());
        await scope.bus(node).createSender(name).sendMessages({ body: "warm" });
    }))).finally(() => scope.close());
}

export function scenario(name, steps) {
    it(name, { timeout: 2 * TIMEOUT_MS }, async () => {
        const scope = new Scope();
        try {
            await steps(scope);
        } finally {
            await scope.close();
        }
    });
}

/** Repeats a check until it stops throwing, and returns its result. */
export async function eventually(check) {
    for (const deadline = Date.now() + TIMEOUT_MS; ; await delay(50)) {
        try {
            return await check();
        } catch (error) {
            if (Date.now() > deadline) {
                throw error;
            }
        }
    }
}

/** Receives exactly this many Service Bus messages. */
export async function receive(receiver, count = 1) {
    const messages = [];
    while (messages.length < count) {
        const batch = await receiver.receiveMessages(count - messages.length, { maxWaitTimeInMs: TIMEOUT_MS });
        assert.ok(batch.length > 0, `only ${messages.length} of ${count} messages arrived from ${receiver.entityPath}`);
        messages.push(...batch);
    }
    return messages;
}

export const bodies = (messages) => messages.map((message) => message.body);

export const withBodies = (values, fields = {}) => values.map((body) => ({ body, ...fields }));

export const range = (count) => [...Array(count).keys()];

export async function toArray(iterable) {
    const items = [];
    for await (const item of iterable) {
        items.push(item);
    }
    return items;
}

/** Returns all that an entity holds, including locked, deferred and scheduled messages. */
export const peekAll = (receiver) => receiver.peekMessages(1000, { fromSequenceNumber: Long.ZERO });
