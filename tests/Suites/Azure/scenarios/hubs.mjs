import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { EventHubBufferedProducerClient, EventHubConsumerClient, earliestEventPosition, latestEventPosition } from "@azure/event-hubs";
import { bodies, eventually, range, scenario, withBodies } from "./support.mjs";

const PARTITIONS = ["0", "1", "2", "3"];

/** Subscribes to one partition, or to all if it is undefined. */
function read(consumer, partition, options = {}) {
    const reader = { events: [], errors: [] };
    const handlers = {
        processEvents: async (events, context) => {
            reader.events.push(...events.map((event) => ({ ...event, partition: context.partitionId })));
            reader.last = context.lastEnqueuedEventProperties;
        },
        processError: async (error) => reader.errors.push(error),
    };
    const settings = { startPosition: earliestEventPosition, maxBatchSize: 100, ...options };
    reader.subscription = partition ? consumer.subscribe(partition, handlers, settings) : consumer.subscribe(handlers, settings);
    reader.until = (count) => eventually(() => {
        assert.ok(reader.events.length >= count, `${reader.events.length} of ${count} events arrived. ${reader.errors}`);
        return reader.events;
    });
    reader.fails = (code) => eventually(() => assert.equal(reader.errors[0]?.code, code, `${reader.errors}`));
    return reader;
}

class MemoryCheckpoints {
    owners = new Map();
    checkpoints = new Map();

    listOwnership = async () => [...this.owners.values()].map((owner) => ({ ...owner }));

    listCheckpoints = async () => [...this.checkpoints.values()];

    updateCheckpoint = async (checkpoint) => void this.checkpoints.set(checkpoint.partitionId, checkpoint);

    async claimOwnership(claims) {
        const granted = claims.filter((claim) => claim.etag === this.owners.get(claim.partitionId)?.etag)
            .map((claim) => ({ ...claim, etag: randomUUID(), lastModifiedTimeInMs: Date.now() }));
        granted.forEach((claim) => this.owners.set(claim.partitionId, claim));
        return granted;
    }
}

export default function hubs() {
    scenario("a hub and its partitions are described", async (scope) => {
        const hub = scope.hub();
        const producer = scope.producer(hub);
        const { name, partitionIds } = await producer.getEventHubProperties();
        assert.deepEqual([name, partitionIds], [hub, PARTITIONS]);
        const empty = await producer.getPartitionProperties("1");
        assert.deepEqual([empty.isEmpty, empty.lastEnqueuedSequenceNumber, empty.lastEnqueuedOffset], [true, -1, "-1"]);
        await producer.sendBatch(withBodies(range(3)), { partitionId: "1" });
        const used = await scope.consumer(hub).getPartitionProperties("1");
        assert.deepEqual([used.isEmpty, used.beginningSequenceNumber, used.lastEnqueuedSequenceNumber], [false, 0, 2]);
        assert.ok(Math.abs(used.lastEnqueuedOnUtc - Date.now()) < 60_000);
    });

    scenario("events keep their fields, and report the last event", async (scope) => {
        const hub = scope.hub();
        const event = { body: { a: 1 }, messageId: "m", correlationId: "c", contentType: "application/json", properties: { n: 1, s: "x" } };
        const batch = await scope.producer(hub).createBatch({ partitionId: "2" });
        assert.ok(batch.tryAdd(event) && batch.tryAdd({ body: "second" }));
        await scope.producer(hub).sendBatch(batch);
        const reader = read(scope.consumer(hub), "2", { trackLastEnqueuedEventProperties: true });
        const [first, second] = await reader.until(2);
        assert.deepEqual(Object.fromEntries(Object.keys(event).map((field) => [field, first[field]])), event);
        assert.deepEqual([first.sequenceNumber, second.sequenceNumber, second.offset], [0, 1, "1"]);
        assert.deepEqual([reader.last.sequenceNumber, reader.last.offset, reader.last.enqueuedOn], [1, "1", second.enqueuedTimeUtc]);
    });

    scenario("batches without a key rotate through the partitions", async (scope) => {
        const hub = scope.hub();
        const producer = scope.producer(hub);
        for (const batch of range(8)) {
            await producer.sendBatch(withBodies([batch, batch]));
        }
        const last = await Promise.all(PARTITIONS.map((id) => producer.getPartitionProperties(id)));
        assert.deepEqual(last.map((partition) => partition.lastEnqueuedSequenceNumber), [3, 3, 3, 3]);
    });

    scenario("the broker and the buffered producer put a key in the same partition", async (scope) => {
        const [hub, errors] = [scope.hub(), []];
        const options = { maxWaitTimeInMs: 50, onSendEventsErrorHandler: ({ error }) => errors.push(error) };
        const buffered = scope.own(new EventHubBufferedProducerClient(scope.connectionString(2), hub, options));
        const [producer, keys] = [scope.producer(hub), range(30).map((length) => "kéy-0123456789-abcdefghijklmnop".slice(0, length + 1))];
        for (const partitionKey of keys) {
            await producer.sendBatch([{ body: partitionKey }], { partitionKey });
            await buffered.enqueueEvent({ body: partitionKey }, { partitionKey });
        }
        await buffered.flush();
        const consumer = scope.consumer(hub);
        const readers = PARTITIONS.map((id) => read(consumer, id));
        await eventually(() => assert.equal(readers.flatMap((reader) => reader.events).length, 2 * keys.length, `${errors}`));
        const events = readers.flatMap((reader) => reader.events);
        for (const key of keys) {
            const [one, other] = events.filter((event) => event.body === key);
            assert.equal(one.partition, other.partition, key);
            assert.ok([one.partitionKey, other.partitionKey].includes(key));
        }
    });

    scenario("a reader starts at an offset, a sequence number, a time or the end", async (scope) => {
        const hub = scope.hub();
        const producer = scope.producer(hub);
        await producer.sendBatch(withBodies(range(3)), { partitionId: "0" });
        const { lastEnqueuedOnUtc } = await producer.getPartitionProperties("0");
        await eventually(() => assert.ok(Date.now() > lastEnqueuedOnUtc.getTime() + 5));
        await producer.sendBatch(withBodies([3]), { partitionId: "0" });
        const positions = [
            [{ offset: "1" }, [2, 3]], [{ offset: "1", isInclusive: true }, [1, 2, 3]], [{ sequenceNumber: 2 }, [3]],
            [{ sequenceNumber: 0, isInclusive: true }, range(4)], [{ enqueuedOn: lastEnqueuedOnUtc }, [3]],
        ];
        for (const [startPosition, expected] of positions) {
            assert.deepEqual(bodies(await read(scope.consumer(hub), "0", { startPosition }).until(expected.length)), expected);
        }
        const latest = read(scope.consumer(hub), "0", { startPosition: latestEventPosition });
        await eventually(async () => {
            await producer.sendBatch(withBodies(["new"]), { partitionId: "0" });
            assert.equal(latest.events[0]?.body, "new");
        });
        await read(scope.consumer(hub), "0", { startPosition: { sequenceNumber: 1_000_000 } }).fails("ArgumentError");
    });

    scenario("an owner disconnects the other readers of its group, on any node", async (scope) => {
        const hub = scope.hub();
        const producer = scope.producer(hub);
        await producer.sendBatch(withBodies([0]), { partitionId: "0" });
        const [shared, otherGroup] = [read(scope.consumer(hub, 0), "0"), read(scope.consumer(hub, 0, "other"), "0")];
        await Promise.all([shared.until(1), otherGroup.until(1)]);
        const owner = read(scope.consumer(hub, 1), "0", { ownerLevel: 5 });
        await owner.until(1);
        await shared.fails("ReceiverDisconnectedError");
        await read(scope.consumer(hub, 2), "0", { ownerLevel: 4 }).fails("ReceiverDisconnectedError");
        await producer.sendBatch(withBodies([1]), { partitionId: "0" });
        await Promise.all([owner.until(2), otherGroup.until(2)]);
        assert.deepEqual([owner.errors, otherGroup.errors, shared.events.length], [[], [], 1]);
    });

    scenario("two competing processors share the partitions, and one takes over", async (scope) => {
        const [hub, store, seen] = [scope.hub(), new MemoryCheckpoints(), [new Set(), new Set()]];
        const start = (index) => {
            const options = { loadBalancingOptions: { updateIntervalInMs: 200, partitionOwnershipExpirationIntervalInMs: 10_000 } };
            const client = scope.own(new EventHubConsumerClient("$Default", scope.connectionString(index + 1), hub, store, options));
            const processEvents = async (events, context) => {
                events.forEach((event) => seen[index].add(event.body));
                await (events.length > 0 ? context.updateCheckpoint(events.at(-1)) : undefined);
            };
            return client.subscribe({ processEvents, processError: async () => {} }, { startPosition: earliestEventPosition });
        };
        const producer = scope.producer(hub);
        let rounds = 0;
        const sendRound = async () => {
            const names = PARTITIONS.map((id) => `${rounds}/${id}`);
            await Promise.all(PARTITIONS.map((partitionId, index) => producer.sendBatch(withBodies([names[index]]), { partitionId })));
            rounds++;
            await eventually(() => assert.equal(new Set([...seen[0], ...seen[1]]).size, rounds * PARTITIONS.length));
            return seen.map((bodiesOfOne) => names.filter((name) => bodiesOfOne.has(name)).length);
        };
        const first = start(0);
        assert.deepEqual(await sendRound(), [4, 0]);
        start(1);
        await eventually(async () => assert.deepEqual(await sendRound(), [2, 2]));
        await first.close();
        assert.deepEqual(await sendRound(), [0, 4]);
    });

    scenario("bad requests are errors", async (scope) => {
        const [hub, errors] = [scope.hub(), []];
        await assert.rejects(scope.producer("missing").getEventHubProperties(), { code: "MessagingEntityNotFoundError" });
        await assert.rejects(scope.producer("missing").sendBatch(withBodies([1])), { code: "MessagingEntityNotFoundError" });
        await assert.rejects(scope.producer(hub).sendBatch(withBodies([1]), { partitionId: "4" }), { code: "ArgumentOutOfRangeError" });
        await assert.rejects(scope.producer(hub).getPartitionProperties("4"), { code: "ArgumentOutOfRangeError" });
        await assert.rejects(scope.producer(hub, 0, "wrong").getEventHubProperties(), { code: "UnauthorizedError" });
        const options = { enableIdempotentRetries: true, maxWaitTimeInMs: 50, onSendEventsErrorHandler: ({ error }) => errors.push(error) };
        const idempotent = new EventHubBufferedProducerClient(scope.connectionString(), hub, options);
        scope.own({ close: () => idempotent.close({ flush: false }) });
        await idempotent.enqueueEvent({ body: 1 }, { partitionId: "0" });
        await eventually(() => assert.match(`${errors}`, /idempotent/i));
    });
}
