using ActorBroker.FaultHarness;

namespace ActorBroker.Faults.Tests;

/// <summary>Plants each anomaly in a short history. A word is an entry: sa sends a, ka acknowledges it, da delivers it, etc.</summary>
public sealed class CheckerTests
{
    private const string TwoMessages = "sa ka sb kb";
    private const string Audited = "audit drained la lb read";

    private static readonly Promise Ordered = Promise.ExactlyOnce with { Order = Order.Acknowledged };

    [Theory]
    [InlineData($"{TwoMessages} da db {Audited}", "Passed")]
    [InlineData($"{TwoMessages} da db da {Audited}", "Unsafe Duplicated")]
    [InlineData($"{TwoMessages} da db audit drained la lb lb read", "Unsafe Duplicated")]
    [InlineData($"{TwoMessages} db da {Audited}", "Unsafe Reordered")]
    [InlineData($"{TwoMessages} da db audit drained lb la read", "Unsafe Reordered")]
    [InlineData($"{TwoMessages} db {Audited}", "Unsafe Lost")]
    [InlineData($"{TwoMessages} da db audit drained lb read", "Unsafe Lost")]
    [InlineData($"{TwoMessages} da db dc {Audited}", "Unsafe Invented")]
    [InlineData($"{TwoMessages} da audit la lb read", "Stalled")]
    [InlineData($"{TwoMessages} da audit la read", "Unsafe Lost")]
    [InlineData("sa audit drained read", "Stalled")]
    [InlineData("sa sb kb ka db da audit drained lb la read", "Passed")]
    [InlineData($"{TwoMessages} da db audit sc kc drained la lb read", "Passed")]
    public void Each_planted_anomaly_gets_its_own_verdict(string words, string expected) => Assert.Equal(expected, Judge(Ordered, words));

    [Theory]
    [InlineData("da fa db", "Passed")]
    [InlineData("fa da db", "Passed")]
    [InlineData("da db db", "Unsafe Unflagged")]
    [InlineData("da db event fb", "Passed")]
    [InlineData("da db event fa fb", "Unsafe Rewound")]
    public void A_repeat_needs_its_flag_and_must_not_start_from_the_beginning(string deliveries, string expected) =>
        Assert.Equal(expected, Judge(new() { FlagsRepeats = true }, $"{TwoMessages} {deliveries} audit drained"));

    [Fact]
    public void An_idempotent_producer_keeps_the_order_of_overlapping_batches() => Assert.Equal(
        "Unsafe Reordered", Judge(new() { Order = Order.Sent, HasReceivers = false }, "sa sb ka kb audit lb la read"));

    [Fact]
    public void A_stall_does_not_hide_an_anomaly()
    {
        Assert.Equal("Stalled", Judge(Ordered, $"{TwoMessages} da db {Audited}", hasStalled: true));
        Assert.Equal("Unsafe Lost", Judge(Ordered, $"{TwoMessages} db {Audited}", hasStalled: true));
    }

    [Fact]
    public void A_message_must_stay_at_its_acknowledged_offset()
    {
        var history = new History(new() { HasReceivers = false });
        history.Acknowledge(history.Send(lane: 1, "a"), offset: 7);
        history.Add(new(EntryKind.Stored, "a") { Offset = 8 });

        Assert.Equal(AnomalyKind.Moved, Assert.Single(Checker.Judge(history, hasStalled: false).Anomalies).Kind);
    }

    private static string Judge(Promise promise, string words, bool hasStalled = false)
    {
        var history = new History(promise);
        foreach (var word in words.Split(' '))
        {
            if (word is ['s', var id])
            {
                history.Send(lane: 1, $"{id}");
            }
            else
            {
                history.Add(EntryOf(word));
            }
        }

        var (verdict, anomalies) = Checker.Judge(history, hasStalled);
        return string.Join(' ', anomalies.Select(static anomaly => $"{anomaly.Kind}").Prepend($"{verdict}"));
    }

    private static Entry EntryOf(string word) => word switch
    {
        ['k', var id] => new(EntryKind.Acknowledged, $"{id}"),
        ['d' or 'f', var id] => new(EntryKind.Delivered, $"{id}") { IsFlagged = word[0] == 'f' },
        ['l', var id] => new(EntryKind.Stored, $"{id}"),
        "read" => new(EntryKind.ReadBack),
        _ => new(Enum.Parse<EntryKind>(word, ignoreCase: true)),
    };
}
