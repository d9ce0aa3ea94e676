using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace ActorBroker.Connect.Tests.Runtime;

/// <summary>Controls and observes the scripted plug-ins of one task.</summary>
internal sealed class TaskScript : IServiceProvider
{
    public static readonly Dictionary<string, object?> Partition = new() { ["table"] = "t", ["db"] = "d" };

    public Channel<Func<SourceBatch>> Batches { get; } = Channel.CreateUnbounded<Func<SourceBatch>>();

    /// <summary>Gets the offset at each start of the source.</summary>
    public ConcurrentQueue<long?> Starts { get; } = [];

    public ConcurrentQueue<long> Delivered { get; } = [];

    public ConcurrentQueue<long> Committed { get; } = [];

    public ConcurrentQueue<string?> Written { get; } = [];

    public ConcurrentDictionary<SinkPartition, bool> Open { get; } = [];

    public Action<string?> OnTransform { get; set; } = static _ => { };

    public Func<SinkTaskContext, SinkPartition, Task> OnOpen { get; set; } = static (_, _) => Task.CompletedTask;

    public Func<SinkTaskContext, SinkRecord, Task> OnRecord { get; set; } = static (_, _) => Task.CompletedTask;

    public Action<IDictionary<SinkPartition, long>> OnFlush { get; set; } = static _ => { };

    public PluginContext? Context { get; private set; }

    public static SourcePosition At(long offset) => new(Partition, new Dictionary<string, object?> { ["at"] = offset });

    public static TaskScript Of(Plugin plugin)
    {
        var script = (TaskScript)plugin.Context.Services!;
        script.Context = plugin.Context;
        return script;
    }

    public void Send(string topic, long offset, string[] values, SourceTransactionAction action = default) =>
        Send(offset, [.. values.Select(value => new ConnectRecord { Topic = topic, Value = value })], action);

    public void Send(long offset, ConnectRecord[] records, SourceTransactionAction action = default) =>
        Batches.Writer.TryWrite(() => new SourceBatch(records, At(offset))
        {
            Transaction = action,
            OnDelivered = _ =>
            {
                Delivered.Enqueue(offset);
                return default;
            },
        });

    public object? GetService(Type serviceType) => null;
}

[Plugin("runtime.Source")]
internal sealed class TaskScriptSource : SourceConnector<object>
{
    public override bool DefinesTransactions => true;

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var script = TaskScript.Of(this);
        script.Starts.Enqueue((long?)(await task.GetOffsetAsync(TaskScript.Partition, cancellationToken))?["at"]);
        await foreach (var next in script.Batches.Reader.ReadAllAsync(cancellationToken))
        {
            yield return next();
        }
    }

    public override ValueTask OnCommittedAsync(IReadOnlyList<SourcePosition> positions, CancellationToken cancellationToken)
    {
        TaskScript.Of(this).Committed.Enqueue((long)positions.Single().Offset!["at"]!);
        return default;
    }
}

[Plugin("runtime.Sink")]
internal sealed class TaskScriptSink : SinkConnector<object>
{
    private SinkTaskContext context = null!;

    private TaskScript Script => TaskScript.Of(this);

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        context = task;
        return default;
    }

    public override async ValueTask OpenAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        foreach (var partition in partitions)
        {
            await Script.OnOpen(context, partition);
            Assert.True(Script.Open.TryAdd(partition, true));
        }
    }

    public override async ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        foreach (var record in records)
        {
            Assert.Contains(record.Origin, Script.Open.Keys);
            await Script.OnRecord(context, record);
        }

        records.ToList().ForEach(record => Script.Written.Enqueue(record.Record.Value.Value?.ToString()));
    }

    public override ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken)
    {
        Script.OnFlush(offsets);
        return default;
    }

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        Assert.All(partitions, partition => Assert.True(Script.Open.TryRemove(partition, out _)));
        return default;
    }
}

[Plugin("runtime.Transform")]
internal sealed class TaskScriptTransform : Transform<object>
{
    public override ConnectRecord? Apply(ConnectRecord record)
    {
        TaskScript.Of(this).OnTransform(record.Value.Value as string);
        return record.Value.Value switch
        {
            "bad" => throw new ConnectDataException("Rejected with hunter2."),
            "drop" => null,
            _ => record,
        };
    }
}
