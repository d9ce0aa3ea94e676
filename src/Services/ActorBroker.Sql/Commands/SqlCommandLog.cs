using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Engine.Catalog;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Commands;

/// <summary>This node's replay of the command topic. This class is thread-safe.</summary>
internal sealed class SqlCommandLog : IDisposable
{
    public const string AppendPath = "/internal/append";

    private readonly ServiceContext context;
    private readonly ILogger logger;
    private long reportedOffset = -1;

    public SqlCommandLog(ServiceContext context, ILogger logger)
    {
        (this.context, this.logger) = (context, logger);
        var options = new StateTopicOptions(context.Options.Sql.CommandTopic, SqlPeers.ClientId)
        {
            Required = new Dictionary<string, string?>
            {
                ["cleanup.policy"] = "delete", ["retention.ms"] = "-1", ["retention.bytes"] = "-1",
            },
            Replicas = context.Options.Sql.ReplicationFactor,
            MaxBatchBytes = 8 << 20,
            SizeHint = "It includes the statement's plan, so split the query.",
            ReadsCommitted = true,
            ForwardAsync = (node, batch, cancellation) => SqlPeers.TryCallAsync<string>(context, node, AppendPath, batch, cancellation),
        };
        Topic = new(context, options, new() { Catalog = SqlCatalog.Create(SqlProcessingLogStream.Of(context.Options.Sql)) }, Edit);
    }

    public StateTopic<SqlLogState> Topic { get; }

    public SqlLogState State => Topic.State;

    public string? Problem => Topic.Locate() is { Leader: < 0 } ? $"{Topic.Name} has no leader" : null;

    /// <summary>Waits until the state includes the command at an offset.</summary>
    public async Task ReachAsync(long offset, CancellationToken cancellation)
    {
        // A read finds a new topic sooner than the background poll does.
        await (State.Position > offset ? Task.CompletedTask : Topic.ReadAsync(cancellation));
        await Topic.Changed.UntilAsync(() => State.Position > offset, cancellation);
    }

    /// <summary>Appends an entry that was validated against a state. Returns null if another command came first.</summary>
    public async Task<SqlCommandResult?> TryAppendAsync(SqlLogState basis, SqlLogEntry entry, CancellationToken cancellation)
    {
        // A record that the replay would skip must fail here.
        var bytes = entry.ToBytes();
        var result = basis.Apply(SqlLogEntry.Parse(bytes), basis.Position).History[^1].Result;
        if (Topic.Locate() is null)
        {
            await Topic.CreateAsync(cancellation);
        }
        else if (await Topic.VerifyAsync(cancellation) is { } missing)
        {
            throw new ServiceException(500, "STORE_FAILED", $"{Topic.Name} can lose statements. Set {missing} on it.");
        }

        var record = new StateRecord(null, bytes, context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return await Topic.TryAppendAsync(basis, [record], cancellation) ? result : null;
    }

    public void Dispose() => Topic.Dispose();

    private StateEditor<SqlLogState> Edit(SqlLogState state) =>
        new(record => state = Apply(state, record), (position, _) => state with { Position = position });

    private SqlLogState Apply(SqlLogState draft, StateRecord record)
    {
        try
        {
            return draft.Apply(SqlLogEntry.Parse(record.Value), record.Offset);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            if (record.Offset > reportedOffset)
            {
                SqlServiceTrace.CommandSkipped(logger, reportedOffset = record.Offset, Topic.Name, error.Message);
            }

            return draft with { Skipped = draft.Skipped + 1 };
        }
    }
}
