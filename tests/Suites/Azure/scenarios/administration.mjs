import assert from "node:assert/strict";
import { eventually, range, receive, scenario, toArray, withBodies } from "./support.mjs";

const NOT_FOUND = { code: "MessageEntityNotFoundError" };
const EXISTS = { code: "MessageEntityAlreadyExistsError" };

const assertHas = (actual, expected) =>
    assert.deepEqual(Object.fromEntries(Object.keys(expected).map((field) => [field, actual[field]])), expected);

export default function administration() {
    scenario("a queue is created, read, updated and deleted", async (scope) => {
        const [admin, other, name] = [scope.admin(0), scope.admin(1), `nested/${scope.name()}`];
        const options = {
            lockDuration: "PT45S", maxDeliveryCount: 3, maxSizeInMegabytes: 2048, requiresDuplicateDetection: true, requiresSession: true,
            duplicateDetectionHistoryTimeWindow: "PT5M", defaultMessageTimeToLive: "P2D", deadLetteringOnMessageExpiration: true,
            autoDeleteOnIdle: "PT1H", userMetadata: "<a & b>",
        };
        assertHas(await admin.createQueue(name, options), { name, status: "Active", ...options });
        await assert.rejects(other.createQueue(name), EXISTS);
        await other.updateQueue({ ...await other.getQueue(name), maxDeliveryCount: 7 });
        assertHas(await admin.getQueue(name), { ...options, maxDeliveryCount: 7 });
        assert.equal(await other.queueExists(name.toUpperCase()), true);
        await admin.deleteQueue(name);
        assert.equal(await other.queueExists(name), false);
        await assert.rejects(other.getQueue(name), NOT_FOUND);
        await assert.rejects(other.deleteQueue(name), NOT_FOUND);
    });

    scenario("a topic and its subscriptions are created, read, updated and deleted", async (scope) => {
        const [admin, other, name] = [scope.admin(0), scope.admin(1), scope.name()];
        assertHas(await admin.createTopic(name, { defaultMessageTimeToLive: "PT1H" }), { name, defaultMessageTimeToLive: "PT1H" });
        await other.updateTopic({ ...await other.getTopic(name), userMetadata: "changed" });
        assert.equal((await admin.getTopic(name)).userMetadata, "changed");
        await admin.createSubscription(name, "one", { lockDuration: "PT20S" });
        await admin.createSubscription(name, "two");
        await assert.rejects(other.createSubscription(name, "one"), EXISTS);
        await other.updateSubscription({ ...await other.getSubscription(name, "one"), maxDeliveryCount: 4 });
        assertHas(await admin.getSubscription(name, "one"), { topicName: name, lockDuration: "PT20S", maxDeliveryCount: 4 });
        assert.deepEqual((await toArray(admin.listSubscriptions(name))).map((one) => one.subscriptionName), ["one", "two"]);
        await admin.deleteSubscription(name, "two");
        assert.deepEqual([await other.subscriptionExists(name, "one"), await other.subscriptionExists(name, "two")], [true, false]);
        assert.ok((await toArray(other.listTopics())).some((topic) => topic.name === name));
        await admin.deleteTopic(name);
        assert.deepEqual([await other.topicExists(name), await other.subscriptionExists(name, "one")], [false, false]);
    });

    scenario("rules are created, read, updated and deleted", async (scope) => {
        const [admin, { name }] = [scope.admin(), await scope.topic({ picky: {} })];
        const sql = { sqlExpression: "a = @a", sqlParameters: { "@a": "x" } };
        await admin.createRule(name, "picky", "sql", sql, { sqlExpression: "SET b = 1" });
        await admin.createRule(name, "picky", "exact", { subject: "s", applicationProperties: { n: 1, flag: true } });
        assertHas((await admin.getRule(name, "picky", "sql")).filter, sql);
        assertHas((await admin.getRule(name, "picky", "exact")).filter, { subject: "s", applicationProperties: { n: 1, flag: true } });
        await admin.updateRule(name, "picky", { ...await admin.getRule(name, "picky", "sql"), filter: { sqlExpression: "a > 2" } });
        const updated = await admin.getRule(name, "picky", "sql");
        assert.deepEqual([updated.filter.sqlExpression, updated.action.sqlExpression], ["a > 2", "SET b = 1"]);
        await admin.deleteRule(name, "picky", "exact");
        assert.equal(await admin.ruleExists(name, "picky", "exact"), false);
        assert.deepEqual((await toArray(admin.listRules(name, "picky"))).map((rule) => rule.name), ["$Default", "sql"]);
        await assert.rejects(admin.createRule(name, "picky", "broken", { sqlExpression: "a >" }), { statusCode: 400 });
    });

    scenario("runtime properties count messages", async (scope) => {
        const [admin, queue, topic] = [scope.admin(), await scope.queue(), await scope.topic({ all: {} })];
        await queue.sender.sendMessages(withBodies(range(3)));
        await queue.sender.scheduleMessages({ body: "later" }, new Date(Date.now() + 86_400_000));
        await queue.receiver.deadLetterMessage((await receive(queue.receiver))[0]);
        await topic.sender.sendMessages(withBodies(range(2)));
        const counts = { totalMessageCount: 4, activeMessageCount: 2, scheduledMessageCount: 1, deadLetterMessageCount: 1 };
        const find = async (list, name) => (await toArray(list)).find((entity) => entity.name === name);
        await eventually(async () => {
            assertHas(await admin.getQueueRuntimeProperties(queue.name), counts);
            assertHas(await find(admin.listQueuesRuntimeProperties(), queue.name), counts);
            assert.equal((await admin.getTopicRuntimeProperties(topic.name)).subscriptionCount, 1);
            assert.equal((await find(admin.listTopicsRuntimeProperties(), topic.name)).subscriptionCount, 1);
            assert.equal((await admin.getSubscriptionRuntimeProperties(topic.name, "all")).activeMessageCount, 2);
            assert.equal((await toArray(admin.listSubscriptionsRuntimeProperties(topic.name)))[0].activeMessageCount, 2);
        });
    });

    scenario("lists have pages", async (scope) => {
        const [admin, { name }, queue] = [scope.admin(), await scope.topic({ a: {}, b: {}, c: {} }), await scope.queue()];
        const pages = await toArray(admin.listSubscriptions(name).byPage({ maxPageSize: 2 }));
        assert.deepEqual(pages.map((page) => page.map((one) => one.subscriptionName)), [["a", "b"], ["c"]]);
        assert.ok((await toArray(admin.listQueues())).some((one) => one.name === queue.name));
    });

    scenario("an idle queue is deleted", async (scope) => {
        const [admin, name] = [scope.admin(), scope.name()];
        await admin.createQueue(name, { autoDeleteOnIdle: "PT2S" });
        await eventually(async () => assert.ok((await toArray(admin.listQueues())).every((queue) => queue.name !== name)));
    });

    scenario("the namespace is described, and bad requests are rejected", async (scope) => {
        assert.ok((await scope.admin().getNamespaceProperties()).name);
        await assert.rejects(scope.admin(0, "wrong").createQueue(scope.name()), { statusCode: 401 });
        await assert.rejects(scope.admin().createQueue(scope.name(), { lockDuration: "PT1H" }), { statusCode: 400 });
        await assert.rejects(scope.admin().createQueue(scope.name(), { forwardTo: "missing" }), /could not be found/);
        await assert.rejects(scope.admin().createSubscription("missing", "one"), NOT_FOUND);
    });
}
