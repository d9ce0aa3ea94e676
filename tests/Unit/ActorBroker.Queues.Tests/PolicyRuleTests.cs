using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Tests;

/// <summary>The expectations are RabbitMQ 4.2's. The suite <c>Queues</c> compares every key with a running one.</summary>
public sealed class PolicyRuleTests
{
    [Theory]
    [InlineData("queue-mode", "lazy", "classic")]
    [InlineData("ha-mode", "all", "classic")]
    [InlineData("delivery-limit", 3, "quorum")]
    [InlineData("dead-letter-strategy", "at-least-once", "quorum")]
    [InlineData("max-age", "1h", "stream")]
    [InlineData("message-ttl", 1000, "classic quorum")]
    [InlineData("consumer-timeout", 1000, "classic quorum stream")]
    public void A_policy_with_an_unsupported_key_gives_way_to_the_next(string key, object value, string types)
    {
        var state = Set(Policy((key, value)), Policy(("max-length-bytes", 9)) with { Name = new("/", "fallback"), Priority = -1 });

        Assert.All(["classic", "quorum", "stream"], type =>
            Assert.Equal(types.Split(' ').Contains(type) ? "rule" : "fallback", Policies.Find(state.AllPolicies, Queue(type))!.Name.Name));
    }

    [Fact]
    public void A_policy_overrides_the_overflow_of_a_quorum_queue_and_the_retention_of_a_stream()
    {
        var state = Set(Policy(("overflow", "reject-publish")));
        var retention = Set(Policy(("max-age", "2s"))).AllPolicies.Values.Single();

        Assert.Equal(OverflowMode.RejectPublish, state.SettingsOf(Queue("quorum", ("x-overflow", "drop-head"))).Overflow);
        Assert.Equal(OverflowMode.DropHead, state.SettingsOf(Queue("classic", ("x-overflow", "drop-head"))).Overflow);
        Assert.Equal("2000", StreamArguments.RetentionOf(Queue("stream", ("x-max-age", "1s")), retention)["retention.ms"]);
    }

    [Fact]
    public void A_policy_of_an_earlier_release_keeps_its_effect_and_is_reported()
    {
        var policy = Policy(("delivery-limit", 3), ("dead-letter-exchange", "dead"));
        var queue = Queue("classic");

        var state = new TopologyState().With(policy.GetKey(), policy).With(queue.GetKey(), queue);

        Assert.Equal("dead", state.SettingsOf(queue).DeadLetterExchange);
        Assert.EndsWith("classic queues although they do not support delivery-limit", Assert.Single(Policies.FindUntyped(state)));
        Assert.Empty(Policies.FindUntyped(Set(policy, queue)));
    }

    [Theory]
    [InlineData("^[[:alpha:]]+_[[:digit:]]", true)]
    [InlineData("^[[:digit:][:upper:]]", false)]
    [InlineData(@"^jobs\_1", true)]
    [InlineData(@"^jobs\\_1", false)]
    [InlineData(@"\Q1.x\E$", true)]
    [InlineData(@"\Qjobs.\E", false)]
    [InlineData("^(?P<team>jobs)", true)]
    public void A_pattern_has_the_meaning_that_it_has_in_RabbitMQ(string pattern, bool matches) => Assert.Equal(
        matches, Policies.Find(Set(Policy(("max-length", 1)) with { Pattern = pattern }).AllPolicies, Queue("classic")) is not null);

    private static PolicyDefinition Policy(params (string, object?)[] keys) => new(new("/", "rule"), "", "all", 0, FieldTable.Of(keys));

    private static QueueDefinition Queue(string type, params (string, object?)[] arguments) =>
        new(new("/", "jobs_1.x"), Guid.NewGuid(), true, false, FieldTable.Of([("x-queue-type", type), .. arguments]));

    private static TopologyState Set(params Definition[] definitions)
    {
        var edit = new TopologyEdit(new(), new(), static _ => false);
        Array.ForEach(definitions, definition => edit.Apply(new(definition)));
        return edit.State;
    }
}
