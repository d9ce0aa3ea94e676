import assert from "node:assert/strict";
import { bodies, eventually, peekAll, receive, scenario, toArray, withBodies } from "./support.mjs";

const filtered = (filter, action) => ({ defaultRuleOptions: { name: "only", filter, action } });

export default function topics() {
    scenario("each subscription has its own copy and its own dead letters", async (scope) => {
        const { name, bus, sender, receivers } = await scope.topic({ audit: {}, billing: {} });
        await sender.sendMessages(withBodies(["a", "b"]));
        const [a, b] = await receive(receivers.audit, 2);
        await receivers.audit.completeMessage(a);
        await receivers.audit.deadLetterMessage(b);
        assert.deepEqual(bodies(await receive(receivers.billing, 2)), ["a", "b"]);
        assert.deepEqual(bodies(await peekAll(bus.createReceiver(name, "audit", { subQueueType: "deadLetter" }))), ["b"]);
        assert.deepEqual(await peekAll(bus.createReceiver(name, "billing", { subQueueType: "deadLetter" })), []);
    });

    scenario("SQL and correlation filters select messages, and an action changes its copy", async (scope) => {
        const { sender, receivers } = await scope.topic({
            large: filtered({ sqlExpression: "amount > @limit AND sys.Label LIKE 'order%'", sqlParameters: { "@limit": 100 } }),
            north: filtered({ subject: "order", applicationProperties: { region: "north" } }),
            marked: filtered({ sqlExpression: "region IN ('south')" }, { sqlExpression: "SET amount = amount * 2; REMOVE region" }),
        });
        const order = (body, amount, region) => ({ body, subject: "order", applicationProperties: { amount, region } });
        await sender.sendMessages([order(1, 50, "north"), order(2, 500, "south"), { body: 3 }, order(4, 500, "north")]);
        assert.deepEqual(bodies(await receive(receivers.large, 2)), [2, 4]);
        assert.deepEqual(bodies(await receive(receivers.north, 2)), [1, 4]);
        const [{ body, applicationProperties }] = await receive(receivers.marked);
        assert.deepEqual([body, applicationProperties.amount, applicationProperties.region], [2, 1000, undefined]);
    });

    scenario("the rule manager adds, lists and removes rules", async (scope) => {
        const { name, bus, sender, receivers } = await scope.topic({ picky: {} });
        const rules = bus.createRuleManager(name, "picky");
        await rules.deleteRule("$Default");
        await rules.createRule("red", { sqlExpression: "color = 'red'" }, { sqlExpression: "SET seen = TRUE" });
        await rules.createRule("urgent", { correlationId: "urgent" });
        const [red, urgent] = await toArray(rules.listRules());
        assert.deepEqual([red.name, red.filter.sqlExpression, red.action.sqlExpression], ["red", "color = 'red'", "SET seen = TRUE"]);
        assert.deepEqual([urgent.name, urgent.filter.correlationId], ["urgent", "urgent"]);
        await assert.rejects(rules.createRule("red", { sqlExpression: "1 = 1" }), { code: "MessagingEntityAlreadyExists" });
        await assert.rejects(rules.createRule("broken", { sqlExpression: "color = = 1" }));
        await sender.sendMessages([{ body: 1 }, { body: 2, applicationProperties: { color: "red" } }]);
        await sender.sendMessages({ body: 3, correlationId: "urgent" });
        assert.deepEqual(bodies(await receive(receivers.picky, 2)), [2, 3]);
    });

    scenario("a filter that fails dead-letters the message", async (scope) => {
        const { name, bus, sender } = await scope.topic({
            typed: { ...filtered({ sqlExpression: "amount > 1" }), deadLetteringOnFilterEvaluationExceptions: true },
        });
        await sender.sendMessages({ body: "text", applicationProperties: { amount: "many" } });
        const [dead] = await receive(bus.createReceiver(name, "typed", { subQueueType: "deadLetter" }));
        assert.deepEqual([dead.body, dead.deadLetterReason], ["text", "FilterException"]);
    });

    scenario("a topic schedules messages, and a subscription forwards them", async (scope) => {
        const target = await scope.queue();
        const { name, sender } = await scope.topic({ relay: { forwardTo: target.name } });
        const tomorrow = await sender.scheduleMessages({ body: "canceled" }, new Date(Date.now() + 86_400_000));
        const countScheduled = async () => (await scope.admin().getTopicRuntimeProperties(name)).scheduledMessageCount;
        await eventually(async () => assert.equal(await countScheduled(), 1));
        await sender.cancelScheduledMessages(tomorrow);
        await sender.scheduleMessages({ body: "due" }, new Date(Date.now() + 500));
        assert.deepEqual(bodies(await receive(target.receiver)), ["due"]);
        await eventually(async () => assert.equal(await countScheduled(), 0));
    });
}
