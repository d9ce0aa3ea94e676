using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Sharing;

/// <summary>What members of a share group reject, or get too often, reaches the group's dead-letter topic (KIP-1191).</summary>
public sealed class DeadLetterTests
{
    private const string Letters = "dlq.shared";
    private const sbyte Accept = 1;
    private const sbyte Release = 2;
    private const sbyte Reject = 3;

    private static readonly TextRecord[] Records = [new("a", "1", ("h", "x")), new("b", "2"), new("c", "3")];

    [Fact]
    public async Task Headers_tell_where_a_record_was_and_why_it_was_given_up()
    {
        await using var topic = await Begin(("share.delivery.count.limit", "2"));

        await GiveUpTwo(topic);

        Assert.Equivalent(
            new[]
            {
                new TextRecord(null, null, Headers(0, 1, "Offset rejected by client.")),
                new TextRecord(null, null, Headers(1, 2, "Offset delivery count exceeded the threshold.")),
            },
            await Await(topic, 2),
            strict: true);
    }

    [Fact]
    public async Task The_record_itself_goes_along_when_the_group_wants_it()
    {
        await using var topic = await Begin(("share.delivery.count.limit", "2"), ("errors.deadletterqueue.copy.record.enable", "true"));

        await GiveUpTwo(topic);

        Assert.Equivalent(
            new[]
            {
                new TextRecord("a", "1", [("h", "x"), .. Headers(0, 1, "Offset rejected by client.")]),
                new TextRecord("b", "2", Headers(1, 2, "Offset delivery count exceeded the threshold.")),
            },
            await Await(topic, 2),
            strict: true);
    }

    [Fact]
    public async Task Nothing_is_lost_while_the_topic_cannot_take_it_nor_when_the_leader_moves_meanwhile()
    {
        await using var topic = await Begin();
        topic.Set(ConfigResource.Topic(Letters), ("errors.deadletterqueue.group.enable", "false"));
        await topic.Produce(Records);
        await topic.Client.Acquire();
        await topic.Client.Acknowledge(0, 2, Accept, Reject, Accept);
        Assert.Empty(await topic.Read(Letters));

        await topic.MoveLeader();
        topic.Set(ConfigResource.Topic(Letters), ("errors.deadletterqueue.group.enable", "true"));
        await Eventually.Holds(async () => (await topic.Client.Fetch()).ErrorCode == ErrorCode.None && (await topic.Read(Letters)).Count > 0, "the next leader goes on when members read there");

        Assert.Equal(Headers(1, 1, "Offset rejected by client."), Assert.Single(await topic.Read(Letters)).Headers);
    }

    [Fact]
    public async Task What_is_given_up_in_the_dead_letter_topic_itself_does_not_come_again()
    {
        await using var topic = await SharedTopic.Begin(("errors.deadletterqueue.topic.name", SharedTopic.Name));
        topic.Set(ConfigResource.AllBrokers, ("errors.deadletterqueue.topic.name.prefix", ""));
        topic.Set(ConfigResource.Topic(SharedTopic.Name), ("errors.deadletterqueue.group.enable", "true"));
        await topic.Produce(Records);
        await topic.Client.Acquire();

        await topic.Client.Acknowledge(1, 1, Reject);

        await Eventually.Holds(async () => await topic.CountDone() == 1, "the record is archived");
        Assert.Equal(3, (await topic.Read(SharedTopic.Name)).Count);
    }

    private static async Task<SharedTopic> Begin(params (string Name, string Value)[] settings)
    {
        var topic = await SharedTopic.Begin([("errors.deadletterqueue.topic.name", Letters), .. settings]);
        await topic.Node.CreateTopic(Letters, ClusterNode.Self);
        topic.Set(ConfigResource.Topic(Letters), ("errors.deadletterqueue.group.enable", "true"));
        return topic;
    }

    /// <summary>The first record is rejected, the second one delivered too often.</summary>
    private static async Task GiveUpTwo(SharedTopic topic)
    {
        await topic.Produce(Records);
        Assert.Equal([(0, 2, 1)], await topic.Client.Acquire());
        await topic.Client.Acknowledge(0, 2, Reject, Release, Accept);
        Assert.Equal([(1, 1, 2)], await topic.Client.Acquire());
        await topic.Client.Acknowledge(1, 1, Release);
    }

    private static async Task<List<TextRecord>> Await(SharedTopic topic, int count)
    {
        List<TextRecord> records = [];
        await Eventually.Holds(async () => (records = await topic.Read(Letters)).Count >= count, $"{count} records are in the dead-letter topic");
        Assert.Equal(count, records.Count);
        return records;
    }

    private static (string, string)[] Headers(int offset, int deliveries, string message) =>
    [
        ("__dlq.errors.topic", SharedTopic.Name),
        ("__dlq.errors.partition", "0"),
        ("__dlq.errors.offset", $"{offset}"),
        ("__dlq.errors.group", "shares"),
        ("__dlq.errors.delivery.count", $"{deliveries}"),
        ("__dlq.errors.message", message),
    ];
}
