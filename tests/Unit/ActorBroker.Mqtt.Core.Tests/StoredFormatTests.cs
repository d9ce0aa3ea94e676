using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt;

/// <summary>These values are stored in released clusters. See docs/formats/mqtt.md.</summary>
public sealed class StoredFormatTests
{
    private static readonly SavedMessage Will = new("status/a", "mqtt", [1, 2], 2, true, [97])
    {
        Properties = [1, 1], ExpirySeconds = 60, TimestampMs = 5, At = new(1, 7),
    };

    private static readonly MqttSubscription Subscription = new("$share/g/a/#", 2, true, true, 9, [4, 5]);

    private const string WillText = """
        {"topic":"status/a","kafkaTopic":"mqtt","payload":"AQI=","qos":2,"retain":true,"clientId":"YQ==","properties":"AQE=",
        "expirySeconds":60,"timestampMs":5,"at":{"stream":1,"offset":7}}
        """;

    private const string SubscriptionText = """
        {"filter":"$share/g/a/#","qos":2,"noLocal":true,"retainAsPublished":true,"id":9,"since":[4,5]}
        """;

    [Fact]
    public void Session() => Check(
        MqttJson.Default.StoredSession,
        new(new("User:a", "10.0.0.1:5", 5, 600, 20) { Will = Will, WillDelaySeconds = 3 }, new(1, 2, 3), 10, 11, true, [Subscription]),
        $$"""
        {"terms":{"principal":"User:a","address":"10.0.0.1:5","version":5,"expirySeconds":600,"window":20,"will":{{WillText}},
        "willDelaySeconds":3},"holder":{"node":1,"run":2,"connection":3},"connectedMs":10,"disconnectedMs":11,"isResumed":true,
        "subscriptions":[{{SubscriptionText}}]}
        """);

    [Fact]
    public void Progress() => Check(
        MqttJson.Default.StoredProgress,
        new(
            new(
                [8], [new(1, new(1, 6), 2) { Retain = true, IsReleased = true, SubscriptionIds = [9], Group = "$share/g/a" }],
                [new(2, new(1, 3, 4, 5))], [new("a/#", [8], new(1, 2))], 1),
            [new BacklogRange(1, 8, 20, 3)], [new(2, new(1, 7), Subscription)], 2),
        $$$"""
        {"progress":{"next":[8],"inFlight":[{"id":1,"at":{"stream":1,"offset":6},"qos":2,"retain":true,"isReleased":true,
        "subscriptionIds":[9],"group":"$share/g/a"}],"received":[{"id":2,"intent":{"stream":1,"producerId":3,"from":4,"token":5}}],
        "replays":[{"filter":"a/#","until":[8],"after":{"stream":1,"offset":2}}],"lastAssignment":1},
        "backlog":[{"stream":1,"first":8,"end":20,"count":3}],
        "assigned":[{"number":2,"at":{"stream":1,"offset":7},"subscription":{{{SubscriptionText}}}}],"assignments":2}
        """);

    [Fact]
    public void Group() => Check(
        MqttJson.Default.StoredSharedGroup, new([8], [new(0, 8, 9, 1)], [new(0, 3)]),
        """{"next":[8],"backlog":[{"first":8,"end":9,"count":1}],"returned":[{"offset":3}]}""");

    [Fact]
    public void Due_will() => Check(
        MqttJson.Default.StoredWill, new(Will, new(1, 3, 4, 5)),
        $$$"""{"message":{{{WillText}}},"intent":{"stream":1,"producerId":3,"from":4,"token":5}}""");

    [Fact]
    public void Streams() => Check(
        MqttJson.Default.LogStreamArray, [new(1, "mqtt", 2, new("00000000-0000-0000-0000-000000000001"), "x/1", 3, 0)],
        """
        [{"number":1,"topic":"mqtt","partition":2,"topicId":"00000000-0000-0000-0000-000000000001","origin":"x/1","start":3,"end":0}]
        """);

    [Fact]
    public void Retained_offsets() => Check(
        MqttJson.Default.RetainedMarkArray, [new("mqtt", 2, "x/1", 3, 9)],
        """[{"topic":"mqtt","partition":2,"origin":"x/1","start":3,"offset":9}]""");

    [Fact]
    public void Paged_session() => Check(
        MqttJson.Default.StoredSession,
        new(
            new("u", "a", 3, 0, 0) { Readable = new(["a/#"], ["a/b"]) }, null, 0, 0, false,
            [new("a", 1, false, false, 0, null) { Until = [4] }])
        {
            SubscriptionPages = [1, 0],
        },
        """
        {"terms":{"principal":"u","address":"a","version":3,"readable":{"allowed":["a/#"],"denied":["a/b"]}},
        "subscriptions":[{"filter":"a","qos":1,"until":[4]}],"subscriptionPages":[1,0]}
        """);

    [Fact]
    public void Paged_progress() => Check(
        MqttJson.Default.StoredProgress,
        new(SessionProgress.None, null, null, 0) { InFlightPages = [1], ReceivedPages = [2], AssignedPages = [3] },
        """{"progress":{},"inFlightPages":[1],"receivedPages":[2],"assignedPages":[3]}""");

    [Fact]
    public void Backlog() => Check(
        MqttJson.Default.StoredBacklog, new([new(1, 2, 9, 4, 50, true)], [0, 12]),
        """{"ranges":[{"stream":1,"first":2,"end":9,"count":4,"bytes":50,"isUncopied":true}],"indexed":[0,12]}""");

    [Fact]
    public void Copy()
    {
        Check(MqttJson.Default.MessageCopy, new(1, 2, 3, 4, 5, 6), """{"id":1,"stream":2,"first":3,"end":4,"at":5,"bytes":6}""");
        var stream = new LogStream(1, "mqtt", 0, Guid.Empty, "x", 0);
        var value = Convert.FromHexString("01" + "087374617475732F61" + "020102" + "0201" + "020101" + "0161" + "07053D0809");

        Assert.Equal(value, MessageCopy.Encode([Will.ToMessage() with { Token = 8, Order = new(9, []) }]));
        Assert.Equal(value, MessageCopy.Encode(MessageCopy.Decode(stream, value)!));
        Assert.Null(MessageCopy.Decode(stream, value.AsMemory(0, 6)));
    }

    private static void Check<T>(JsonTypeInfo<T> type, T value, string text)
    {
        text = text.ReplaceLineEndings("");
        Assert.Equal(text, JsonSerializer.Serialize(value, type));
        Assert.Equal(text, JsonSerializer.Serialize(JsonSerializer.Deserialize(text, type)!, type));
    }
}
