using ActorBroker.Connect.Testing;

namespace ActorBroker.Connect.Data.Tests.Abstractions;

/// <summary>What passes in a harness must also work in a worker.</summary>
public sealed class PluginContractTests
{
    private static readonly Dictionary<string, object?> Table = Map("t");

    [Fact]
    public void A_position_that_cannot_be_stored_is_rejected_before_its_records_are_sent()
    {
        foreach (var value in new object[] { DateTime.UnixEpoch, Guid.Empty, DayOfWeek.Monday, double.NaN, new byte[1], 'c' })
        {
            Assert.Contains("\"at\"", Assert.Throws<ArgumentException>(() => Batch(value)).Message);
            Assert.Throws<ArgumentException>(() => new SourceBatch([], new SourcePosition(Map(value), null)));
        }
    }

    [Theory]
    [InlineData(1, 1L)]
    [InlineData(1.0, 1.0)]
    [InlineData(0.1f, 0.1)]
    public async Task A_stored_number_keeps_its_kind(object written, object read)
    {
        await using var harness = new SourceHarness(static () => new ListSource());

        harness.SetOffset(new(Table, Map(written)));

        Assert.Equal(read, harness.GetOffset(Table)!["at"]);
    }

    [Fact]
    public async Task Only_committed_transactions_store_their_positions()
    {
        await using var harness = new SourceHarness(static () => new ListSource(
            Batch(1), Batch(2, SourceTransactionAction.Commit), Batch(3), Batch(4, SourceTransactionAction.Abort), Batch(5)))
        {
            UsesConnectorTransactions = true,
        };

        foreach (var expected in new long?[] { null, 2, 2, 2, 2, 5 })
        {
            await harness.ReadBatchAsync();
            await harness.CommitAsync();
            Assert.Equal(expected, (long?)harness.GetOffset(Table)?["at"]);
        }
    }

    [Fact]
    public async Task A_commit_keeps_a_checkpoint_and_never_passes_the_delivered_records()
    {
        await using var harness = new SinkHarness(static () => new CheckpointSink());

        await harness.WriteAsync(new ConnectRecord { Topic = "t" });
        await harness.CommitAsync();

        Assert.Equal(new SinkCheckpoint(1, "kept"), harness.Committed[new("t", 0)]);
    }

    [Fact]
    public void A_prefix_can_be_required_or_have_a_default()
    {
        var definition = OptionsDefinition.Of(typeof(PrefixOptions));

        var error = Assert.Throws<PluginSettingsException>(() => definition.Bind(new Dictionary<string, string?>()));
        var options = (PrefixOptions)definition.Bind(new Dictionary<string, string?> { ["route.a"] = "b" });

        Assert.Equal("route.", Assert.Single(error.Errors).Setting);
        Assert.Equal(("b", "test"), (options.Routes["a"], options.Tags["env"]));
    }

    private static Dictionary<string, object?> Map(object value) => new() { ["at"] = value };

    private static SourceBatch Batch(object offset, SourceTransactionAction action = default) =>
        new([], new SourcePosition(Table, Map(offset))) { Transaction = action };

    private sealed class PrefixOptions
    {
        [Setting("route.", "")]
        public required IReadOnlyDictionary<string, string> Routes { get; init; }

        [Setting("tag.", "")]
        public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string> { ["env"] = "test" };
    }

    private sealed class ListSource(params SourceBatch[] batches) : SourceConnector<object>
    {
        public override bool DefinesTransactions => true;

        public override IAsyncEnumerable<SourceBatch> ReadAsync(SourceTaskContext task, CancellationToken cancellationToken) =>
            batches.ToAsyncEnumerable();
    }

    private sealed class CheckpointSink : SinkConnector<object>
    {
        private SinkTaskContext context = null!;

        public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
        {
            context = task;
            return default;
        }

        public override ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken) =>
            context.CommitAsync(records[0].Origin, new(1, "kept"), cancellationToken);

        public override ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken)
        {
            offsets[new("t", 0)] = 100;
            return default;
        }
    }
}
