import assert from "node:assert/strict";
import { bodies, eventually, peekAll, range, receive, scenario, toArray, withBodies } from "./support.mjs";

const SESSIONS = { requiresSession: true };
const MANUAL = { maxAutoLockRenewalDurationInMs: 0 };

export default function sessions() {
    scenario("a session has one owner, and its state outlives the owner", async (scope) => {
        const { name, bus, sender } = await scope.queue(SESSIONS);
        await sender.sendMessages(withBodies(["other"], { sessionId: "b" }));
        await sender.sendMessages(withBodies([1, 2], { sessionId: "a" }));
        const first = await bus.acceptSession(name, "a", MANUAL);
        await assert.rejects(scope.bus(2).acceptSession(name, "a"), { code: "SessionCannotBeLocked" });
        assert.equal(await first.getSessionState(), null);
        assert.deepEqual(bodies(await peekAll(first)), [1, 2]);
        await first.completeMessage((await receive(first, 2))[0]);
        await first.setSessionState({ step: 1 });
        const lockedUntil = first.sessionLockedUntilUtc;
        assert.ok(Math.abs(lockedUntil - Date.now() - 60_000) < 30_000);
        await eventually(async () => assert.ok(await first.renewSessionLock() > lockedUntil));
        await first.close();
        const second = await eventually(() => scope.bus(2).acceptSession(name, "a"));
        const [left] = await receive(second);
        assert.deepEqual([await second.getSessionState(), left.body, left.deliveryCount], [{ step: 1 }, 2, 0]);
    });

    scenario("a receiver waits for the next session, and sessions are listed", async (scope) => {
        const { name, bus, sender } = await scope.queue(SESSIONS);
        const next = bus.acceptNextSession(name);
        await sender.sendMessages({ body: "hello", sessionId: "late" });
        assert.deepEqual([(await next).sessionId, bodies(await receive(await next))], ["late", ["hello"]]);
        await sender.sendMessages({ body: "again", sessionId: "later" });
        assert.deepEqual((await toArray(bus.listMessageSessions(name))).sort(), ["late", "later"]);
    });

    scenario("an expired session goes to the next receiver", async (scope) => {
        const { name, bus, sender } = await scope.queue({ ...SESSIONS, lockDuration: "PT5S" });
        await sender.sendMessages({ body: "slow", sessionId: "a" });
        const first = await bus.acceptSession(name, "a", MANUAL);
        await receive(first);
        const [again] = await receive(await scope.bus(2).acceptNextSession(name));
        assert.deepEqual([again.body, again.deliveryCount], ["slow", 1]);

        // The SDK would wait in vain for a settlement that crosses the link's detach.
        await assert.rejects(first.renewSessionLock(), { code: "SessionLockLost" });
    });

    scenario("a session's messages are abandoned, deferred and dead-lettered", async (scope) => {
        const { name, bus, sender, deadLetters } = await scope.queue(SESSIONS);
        await sender.sendMessages(withBodies(["a", "b"], { sessionId: "s" }));
        const session = await bus.acceptSession(name, "s");
        await session.abandonMessage((await receive(session))[0]);
        const [a, b] = await receive(session, 2);
        assert.deepEqual([a.body, a.deliveryCount, b.body], ["a", 1, "b"]);
        await session.deferMessage(a);
        await session.deadLetterMessage(b);
        await session.completeMessage((await session.receiveDeferredMessages(a.sequenceNumber))[0]);
        assert.deepEqual([await peekAll(session), (await receive(deadLetters))[0].sessionId], [[], "s"]);
    });

    scenario("two competing receivers process each session of a subscription in order", async (scope) => {
        const { name, sender } = await scope.topic({ ordered: SESSIONS });
        const [ids, seen, owners] = [range(8).map(String), {}, new Set()];
        await Promise.all(ids.map((sessionId) => sender.sendMessages(withBodies(range(12), { sessionId }))));

        // Each turn takes a third of a session, so that sessions change hands.
        await Promise.all([1, 2].map(async (node) => {
            const bus = scope.bus(node);
            for (let turn = 0; turn < ids.length * 3 / 2; turn++) {
                const session = await bus.acceptNextSession(name, "ordered");
                assert.ok(!owners.has(session.sessionId), `session ${session.sessionId} has two owners`);
                owners.add(session.sessionId);
                for (const message of await receive(session, 4)) {
                    await session.completeMessage(message);
                    (seen[session.sessionId] ??= []).push(message.body);
                }
                owners.delete(session.sessionId);
                await session.close();
            }
        }));
        assert.deepEqual(seen, Object.fromEntries(ids.map((id) => [id, range(12)])));
    });

    scenario("a session subscriber gets messages as they arrive", async (scope) => {
        const { name, bus, sender } = await scope.queue(SESSIONS);
        const [session, seen] = [await bus.acceptSession(name, "live", { receiveMode: "receiveAndDelete" }), []];
        session.subscribe({ processMessage: async ({ body }) => seen.push(body), processError: async ({ error }) => seen.push(error) });
        await sender.sendMessages(withBodies(range(20), { sessionId: "live" }));
        await eventually(() => assert.deepEqual(seen, range(20)));
    });

    scenario("sessions are required on both sides", async (scope) => {
        const { sender, receiver } = await scope.queue(SESSIONS);
        await assert.rejects(sender.sendMessages({ body: 1 }), /SessionId/);
        await assert.rejects(receiver.receiveMessages(1), /session receiver/);
        const plain = await scope.queue();
        await assert.rejects(plain.bus.acceptNextSession(plain.name), /does not have sessions/);
    });
}
