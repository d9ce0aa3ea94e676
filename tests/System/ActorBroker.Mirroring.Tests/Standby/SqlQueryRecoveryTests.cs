using ActorBroker.Client;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Standby;
using ActorBroker.Sql.Queries;

namespace ActorBroker.Mirroring.Tests.Standby;

/// <summary>At each checkpoint, the query has read 10 or 20 records, and has written as many to its state and its sink.</summary>
public sealed class SqlQueryRecoveryTests
{
    private static readonly SqlMirroredQuery Aggregate = new("Q", "group", ["in"], "out")
    {
        Streams = ["in"], InternalTopics = ["state"], IsExactlyOnce = true,
    };

    [Theory]
    [InlineData(20, 20, 20, "Continue at 20")]
    [InlineData(25, 20, 20, "Continue at 20")]
    [InlineData(20, 10, 10, "Continue at 10")]
    [InlineData(20, 20, 15, "Rebuild")]
    [InlineData(20, 15, 20, "Rebuild")]
    [InlineData(25, 25, 25, "Rebuild")]
    [InlineData(15, 20, 20, "Rebuild")]
    [InlineData(20, 5, 5, "Rebuild")]
    [InlineData(20, 0, 0, "Continue")]
    public void An_aggregate_continues_only_where_its_state_matches_its_offsets(long input, long state, long output, string expected) =>
        Assert.Equal(expected, Decide(Aggregate, Mirrors(input, state, output)));

    [Theory]
    [InlineData("in")]
    [InlineData("state")]
    public void A_transaction_that_the_failover_aborted_may_have_been_committed_at_the_source(string topic)
    {
        var mirrors = Mirrors(20, 20, 20);
        mirrors[topic] = mirrors[topic] with { HasAbortedTransactions = true };

        Assert.Equal("Rebuild", Decide(Aggregate, mirrors));
    }

    [Theory]
    [InlineData(true, 15, "Continue at 10, paused")]
    [InlineData(false, 15, "Continue at 10, reported")]
    [InlineData(false, 5, ", paused")]
    public void A_query_that_cannot_be_rebuilt_never_skips_and_repeats_only_if_it_may(bool isExactlyOnce, long output, string expected)
    {
        var query = Aggregate with { IsExactlyOnce = isExactlyOnce };

        Assert.Equal(expected, Decide(query with { RebuildObstacle = "of retention" }, Mirrors(20, 20, output)));
        Assert.Equal(expected, Decide(query with { WritesStream = true, InternalTopics = [] }, Mirrors(20, 0, output)));
    }

    [Fact]
    public void Without_transactions_a_backlog_may_have_results_that_are_not_committed()
    {
        var busy = Checkpoint(20);
        busy.Topics["in"] = new([25], [25]);

        Assert.Equal("Rebuild", Decide(Aggregate with { IsExactlyOnce = false }, Mirrors(25, 20, 20), busy));
        Assert.Equal("Continue at 20", Decide(Aggregate, Mirrors(25, 20, 20), busy));
    }

    [Fact]
    public void A_hidden_group_is_not_mistaken_for_a_query_that_has_not_started() =>
        Assert.Equal("Rebuild", Decide(Aggregate, Mirrors(20, 20, 20), Checkpoint(20) with { Groups = [] }));

    [Fact]
    public void A_query_whose_input_is_not_mirrored_is_paused() =>
        Assert.Equal(", paused", Decide(Aggregate with { Inputs = ["in", "other"] }, Mirrors(20, 20, 20)));

    [Fact]
    public void A_query_that_reads_a_rebuilt_table_as_a_stream_is_paused()
    {
        var mirrors = Mirrors(20, 20, 15);
        (mirrors["view"], mirrors["log"]) = (Mirror("view", 0), Mirror("log", 0));
        SqlMirroredQuery[] queries =
            [Aggregate, new("VIEW", "v", ["out"], "view"), new("LOG", "l", ["view"], "log") { WritesStream = true }];

        var decided = SqlQueryRecovery.Decide(new(mirrors, [Checkpoint(20)]), queries);

        Assert.Equal(["LOG"], decided.Where(static one => one.Value.Pauses).Select(static one => one.Key));
    }

    private static string Decide(SqlMirroredQuery query, Dictionary<string, MirroredTopic> mirrors, SourceCheckpoint? latest = null)
    {
        var takeover = new Takeover(mirrors, latest is null ? [Checkpoint(20), Checkpoint(10)] : [latest]);
        var recovery = SqlQueryRecovery.Decide(takeover, [query])["Q"];
        return $"{recovery.Action}{(recovery.Offsets is [var first] ? $" at {first.Offset}" : "")}"
            + (recovery.Pauses ? ", paused" : recovery is { Note: not null, Action: SqlRecoveryAction.Continue } ? ", reported" : "");
    }

    private static SourceCheckpoint Checkpoint(long offset) => new(
        new() { ["in"] = new([offset], [offset]), ["state"] = new([offset], [offset]), ["out"] = new([offset], [offset]) },
        new() { ["group"] = new([new("in", 0, offset, "")], IsStable: true) }, ".*", IsSourceDormant: false);

    private static Dictionary<string, MirroredTopic> Mirrors(long input, long state, long output) =>
        new() { ["in"] = Mirror("in", input), ["state"] = Mirror("state", state), ["out"] = Mirror("out", output) };

    private static MirroredTopic Mirror(string name, long end) =>
        new(name, Guid.Empty, Guid.Empty, name, Guid.Empty) { IsFailover = true, SwitchOffsets = new Dictionary<int, long> { [0] = end } };
}
