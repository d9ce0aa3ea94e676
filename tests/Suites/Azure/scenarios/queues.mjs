import assert from "node:assert/strict";
import { bodies, eventually, peekAll, range, receive, scenario, withBodies } from "./support.mjs";

const SHORT_LOCK = { lockDuration: "PT2S" };

export default function queues() {
    scenario("a message keeps its fields, and is gone when it is completed", async (scope) => {
        const { sender, receiver } = await scope.queue();
        const message = {
            body: { order: 7, items: ["tea"] }, messageId: "m-1", correlationId: "c-1", subject: "created", contentType: "application/json",
            to: "billing", replyTo: "replies", replyToSessionId: "r-1", partitionKey: "p-1", timeToLive: 3_600_000,
        };
        const applicationProperties = { text: "größe", whole: -42, fraction: 1.5, flag: true, nothing: null };
        await sender.sendMessages({ ...message, applicationProperties });
        const [received] = await receive(receiver);
        assert.deepEqual(Object.fromEntries(Object.keys(message).map((field) => [field, received[field]])), message);
        assert.deepEqual({ ...received.applicationProperties }, applicationProperties);
        assert.deepEqual([received.sequenceNumber.toNumber(), received.deliveryCount, received.state], [1, 0, "active"]);
        assert.ok(received.lockedUntilUtc > received.enqueuedTimeUtc);
        await receiver.completeMessage(received);
        assert.deepEqual(await peekAll(receiver), []);
    });

    scenario("value and sequence bodies, annotations and footers arrive unchanged", async (scope) => {
        const { sender, receiver } = await scope.queue();
        const annotated = { messageAnnotations: { "x-custom": "a" }, footer: { checksum: "b" } };
        await sender.sendMessages({ bodyType: "value", body: { a: [1, "two"] }, ...annotated });
        await sender.sendMessages({ bodyType: "sequence", body: [[1, 2], ["three"]] });
        const [value, sequence] = (await receive(receiver, 2)).map((message) => message._rawAmqpMessage);
        assert.deepEqual([value.bodyType, value.body], ["value", { a: [1, "two"] }]);
        assert.deepEqual([value.messageAnnotations["x-custom"], value.footer.checksum], ["a", "b"]);
        assert.deepEqual([sequence.bodyType, sequence.body.content], ["sequence", [[1, 2], ["three"]]]);
    });

    scenario("a batch arrives in order, and receive-and-delete removes it", async (scope) => {
        const { sender, receiver } = await scope.queue({}, { receiveMode: "receiveAndDelete" });
        const batch = await sender.createMessageBatch();
        range(300).forEach((body) => assert.ok(batch.tryAddMessage({ body })));
        await sender.sendMessages(batch);
        const messages = await receive(receiver, 300);
        assert.deepEqual(bodies(messages), range(300));
        assert.deepEqual(messages.map((message) => message.sequenceNumber.toNumber() - 1), range(300));
        assert.deepEqual(await peekAll(receiver), []);
    });

    scenario("a message that spans many frames arrives, and one above the limit is rejected", async (scope) => {
        const { sender, receiver } = await scope.queue({ maxMessageSizeInKilobytes: 1024 });
        const body = Buffer.from(range(900_000).map((index) => index % 251));
        await sender.sendMessages({ body });
        assert.ok(body.equals((await receive(receiver))[0].body));
        await assert.rejects(sender.sendMessages({ body: Buffer.alloc(2 << 20) }), { code: "MessageSizeExceeded" });
    });

    scenario("a receive that times out leaves the link usable", async (scope) => {
        const { sender, receiver } = await scope.queue();
        assert.deepEqual(await receiver.receiveMessages(5, { maxWaitTimeInMs: 500 }), []);
        await sender.sendMessages({ body: "later" });
        const [message] = await receiver.receiveMessages(5);
        assert.deepEqual([message.body, message.deliveryCount], ["later", 0]);
    });

    scenario("abandoning changes properties, and dead-letters at the delivery limit", async (scope) => {
        const { sender, receiver, deadLetters } = await scope.queue({ maxDeliveryCount: 2 });
        await sender.sendMessages({ body: "poison" });
        const [first] = await receive(receiver);
        await receiver.abandonMessage(first, { attempt: "first" });
        const [again] = await receive(receiver);
        assert.deepEqual([again.deliveryCount, again.applicationProperties.attempt], [1, "first"]);
        assert.match(first.messageId, /^[0-9a-f]{32}$/);
        assert.equal(again.messageId, first.messageId);
        await receiver.abandonMessage(again);
        const [dead] = await receive(deadLetters);
        assert.deepEqual([dead.body, dead.deadLetterReason], ["poison", "MaxDeliveryCountExceeded"]);
    });

    scenario("a dead letter has its reason, and can be completed", async (scope) => {
        const { sender, receiver, deadLetters } = await scope.queue();
        await sender.sendMessages({ body: "bad" });
        const reasons = { deadLetterReason: "Invalid", deadLetterErrorDescription: "no amount", by: "me" };
        await receiver.deadLetterMessage((await receive(receiver))[0], reasons);
        const [dead] = await receive(deadLetters);
        assert.deepEqual([dead.deadLetterReason, dead.deadLetterErrorDescription, dead.applicationProperties.by], Object.values(reasons));
        await deadLetters.completeMessage(dead);
        assert.deepEqual([await peekAll(receiver), await peekAll(deadLetters)], [[], []]);
    });

    scenario("a deferred message is received only by its sequence number", async (scope) => {
        const { name, sender, receiver, deadLetters } = await scope.queue();
        await sender.sendMessages(withBodies(["a", "b", "c"]));
        const deferred = await receive(receiver, 2);
        await Promise.all(deferred.map((message) => receiver.deferMessage(message, { why: "early" })));
        assert.deepEqual(bodies(await receive(receiver)), ["c"]);
        assert.deepEqual((await peekAll(receiver)).map((message) => message.state), ["deferred", "deferred", "active"]);
        const other = scope.bus(2).createReceiver(name);
        const [a, b] = await other.receiveDeferredMessages(deferred.map((message) => message.sequenceNumber));
        assert.deepEqual([a.body, b.body, a.applicationProperties.why], ["a", "b", "early"]);
        await other.completeMessage(a);
        await other.deadLetterMessage(b, { deadLetterReason: "Late", deadLetterErrorDescription: "" });
        assert.equal((await receive(deadLetters))[0].deadLetterReason, "Late");
        await assert.rejects(other.receiveDeferredMessages(a.sequenceNumber), { code: "MessageNotFound" });
    });

    scenario("an expired lock redelivers the message, and cannot settle it", async (scope) => {
        const { name, sender, receiver } = await scope.queue(SHORT_LOCK);
        await sender.sendMessages({ body: "slow" });
        const [first] = await receive(receiver);
        const [second] = await receive(scope.bus(2).createReceiver(name));
        assert.deepEqual([second.body, second.deliveryCount], ["slow", 1]);
        await assert.rejects(receiver.renewMessageLock(first), { code: "MessageLockLost" });
        await assert.rejects(receiver.completeMessage(first), { code: "MessageLockLost" });
    });

    scenario("a lock is renewed, outlives its connection, and is settled through another node", async (scope) => {
        const { name, bus, sender, receiver } = await scope.queue();
        await sender.sendMessages({ body: "held" });
        const [message] = await receive(receiver);
        const first = message.lockedUntilUtc;
        await eventually(async () => assert.ok(await receiver.renewMessageLock(message) > first));
        await bus.close();
        const other = scope.bus(2).createReceiver(name);
        assert.deepEqual(await other.receiveMessages(1, { maxWaitTimeInMs: 500 }), []);
        await other.completeMessage(message);
        assert.deepEqual(await peekAll(other), []);
    });

    scenario("peeking continues where it stopped", async (scope) => {
        const { sender, receiver } = await scope.queue();
        await sender.sendMessages(withBodies(range(5)));
        const pages = [await receiver.peekMessages(3), await receiver.peekMessages(3), await receiver.peekMessages(3)];
        assert.deepEqual(pages.map(bodies), [[0, 1, 2], [3, 4], []]);
    });

    scenario("scheduled messages arrive when they are due, unless they are canceled", async (scope) => {
        const { sender, receiver } = await scope.queue();
        const [canceled] = await sender.scheduleMessages(withBodies(["canceled", "tomorrow"]), new Date(Date.now() + 86_400_000));
        await sender.cancelScheduledMessages(canceled);
        const due = new Date(Date.now() + 1500);
        await sender.scheduleMessages({ body: "scheduled" }, due);
        await sender.sendMessages({ body: "sent", scheduledEnqueueTimeUtc: due });
        const messages = await receive(receiver, 2);
        assert.ok(Date.now() >= due.getTime());
        assert.deepEqual(bodies(messages), ["scheduled", "sent"]);
        await Promise.all(messages.map((message) => receiver.completeMessage(message)));
        assert.deepEqual((await peekAll(receiver)).map((message) => [message.body, message.state]), [["tomorrow", "scheduled"]]);
    });

    scenario("an expired message is dead-lettered, and the queue's time to live is the ceiling", async (scope) => {
        const { sender, deadLetters } = await scope.queue({ defaultMessageTimeToLive: "PT1S", deadLetteringOnMessageExpiration: true });
        await sender.sendMessages({ body: "stale", timeToLive: 3_600_000 });
        const [dead] = await receive(deadLetters);
        assert.deepEqual([dead.body, dead.deadLetterReason], ["stale", "TTLExpiredException"]);
    });

    scenario("a duplicate is accepted and dropped, also through another node", async (scope) => {
        const { name, sender, receiver } = await scope.queue({ requiresDuplicateDetection: true });
        await sender.sendMessages({ body: "first", messageId: "same" });
        await scope.bus(2).createSender(name).sendMessages([{ body: "second", messageId: "same" }, { body: "third", messageId: "other" }]);
        assert.deepEqual(bodies(await peekAll(receiver)), ["first", "third"]);
    });

    scenario("messages and dead letters are forwarded", async (scope) => {
        const [target, graveyard] = [await scope.queue(), await scope.queue()];
        const relay = await scope.queue({ forwardTo: target.name });
        const strict = await scope.queue({ forwardDeadLetteredMessagesTo: graveyard.name });
        await relay.sender.sendMessages(withBodies(range(3)));
        assert.deepEqual(bodies(await receive(target.receiver, 3)), range(3));
        await assert.rejects(relay.receiver.receiveMessages(1), /forwards/);
        await strict.sender.sendMessages({ body: "bad" });
        await strict.receiver.deadLetterMessage((await receive(strict.receiver))[0]);
        const [dead] = await receive(graveyard.receiver);
        assert.deepEqual([dead.body, dead.deadLetterSource], ["bad", strict.name]);
    });

    scenario("competing subscribers and an iterator get each message once", async (scope) => {
        const { name, sender, receiver } = await scope.queue();
        await sender.sendMessages({ body: -1 });
        for await (const message of receiver.getMessageIterator()) {
            assert.equal(message.body, -1);
            await receiver.completeMessage(message);
            break;
        }
        const [seen, errors] = [[], []];
        const handlers = {
            processMessage: async (message) => seen.push(message.body), processError: async ({ error }) => errors.push(error),
        };
        range(2).forEach((node) => scope.bus(node + 1).createReceiver(name).subscribe(handlers, { maxConcurrentCalls: 8 }));
        await sender.sendMessages(withBodies(range(200)));
        await eventually(async () => assert.deepEqual(await peekAll(receiver), []));
        assert.deepEqual([seen.sort((a, b) => a - b), errors], [range(200), []]);
    });

    scenario("a missing entity, a disabled entity and a wrong key are errors", async (scope) => {
        await assert.rejects(scope.bus().createSender("missing").sendMessages({ body: 1 }), { code: "MessagingEntityNotFound" });
        await assert.rejects(scope.bus().createReceiver("missing").receiveMessages(1), { code: "MessagingEntityNotFound" });
        await assert.rejects(scope.bus().createReceiver("missing").peekMessages(1), { code: "MessagingEntityNotFound" });
        const { name, sender } = await scope.queue({ status: "SendDisabled" });
        await assert.rejects(sender.sendMessages({ body: 1 }), { code: "MessagingEntityDisabled" });
        await assert.rejects(scope.bus(0, "wrong").createReceiver(name).receiveMessages(1), { code: "UnauthorizedAccess" });
    });
}
