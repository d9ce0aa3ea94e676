using System.Reflection;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Storage.S3;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Tests.Storage;

/// <summary>A consumer group in which only the newest task may commit, with a clock that tests set.</summary>
internal sealed class SinkGroup(Dictionary<string, string?> settings) : TimeProvider
{
    public const string JsonFormat = "format.class=io.confluent.connect.s3.format.json.JsonFormat";
    public const string Partitioner = "partitioner.class=io.confluent.connect.storage.partitioner.";

    public static readonly SinkPartition Origin = new("t", 0);

    private Member? newest;

    public DateTimeOffset Now { get; set; } = new(2026, 1, 31, 9, 0, 0, TimeSpan.Zero);

    public string Root => settings.GetValueOrDefault("topics.dir") ?? "topics";

    public long BudgetBytes { get; init; } = 64 << 20;

    /// <summary>Replaces the connector's own store.</summary>
    public IStagingStore? Store { get; init; }

    /// <summary>Changing it simulates a failover or a restore.</summary>
    public string? TopicId { get; set; }

    public Dictionary<SinkPartition, SinkCheckpoint> Committed { get; } = [];

    public List<(long Offset, string Message)> Reported { get; } = [];

    /// <summary>Parses <c>name=value</c> lines, of which the last wins.</summary>
    public static Dictionary<string, string?> Settings(params IEnumerable<string> lines) => lines.Select(line => line.Split('=', 2))
        .GroupBy(pair => pair[0]).ToDictionary(group => group.Key, string? (group) => group.Last()[1]);

    public static string[] Lines(byte[] file) => Encoding.UTF8.GetString(file).Split('\n')[..^1];

    public static SinkRecord Entry(long offset, ConnectData? value = null, long? time = null) =>
        new(new ConnectRecord { Topic = "t", Value = value ?? new(null, offset), Timestamp = time }, Origin, offset);

    public static SinkRecord[] Numbers(int first, int count) => [.. Enumerable.Range(first, count).Select(offset => Entry(offset))];

    public override DateTimeOffset GetUtcNow() => Now;

    public async Task<Member> JoinAsync(int partitions = 1)
    {
        var context = new PluginContext { Time = this, BufferLimitBytes = BudgetBytes, ConnectorSettings = settings };
        var member = newest = new Member(this);
        member.Sink = settings.ContainsKey("hdfs.url")
            ? Intercept(PluginHarness.Create<Connectors.Storage.Hdfs.HdfsSinkConnector>(settings, context), member)
            : settings.ContainsKey("azblob.account.name")
            ? Intercept(PluginHarness.Create<Connectors.Storage.AzureBlob.AzureBlobSinkConnector>(settings, context), member)
            : Intercept(PluginHarness.Create<S3SinkConnector>(settings, context), member);
        member.Sink.Initialize(settings, context);
        await member.Sink.StartAsync(member, default);
        await member.Sink.OpenAsync([.. Enumerable.Range(0, partitions).Select(index => new SinkPartition("t", index))], default);
        return member;
    }

    private InterceptedSink<T> Intercept<T>(StorageSink<T> real, Member member)
        where T : StorageSinkOptions => new(real, Store, member);

    internal sealed class Member(SinkGroup group) : SinkTaskContext, IAsyncDisposable
    {
        private readonly SemaphoreSlim oneStep = new(1);

        public SinkConnector Sink { get; set; } = null!;

        public IStagingStore Store { get; set; } = null!;

        public long? Sought { get; private set; }

        /// <summary>Runs after each call to the store or the group, before the task sees its result. Gets the method's name.</summary>
        public Func<string, Task> AfterStep { get; set; } = _ => Task.CompletedTask;

        /// <summary>Once set, no call of this task has any effect.</summary>
        public bool IsKilled { get; set; }

        public Task WriteAsync(params IEnumerable<SinkRecord> records) => Sink.WriteAsync([.. records], default).AsTask();

        public override void Seek(SinkPartition partition, long offset) => Sought = offset;

        public override void RequestCommit() => Assert.Fail("The sink commits by itself.");

        public override ValueTask ReportAsync(SinkRecord record, Exception cause, CancellationToken cancellationToken)
        {
            group.Reported.Add((record.Offset, cause.Message));
            return default;
        }

        public override ValueTask<SinkCheckpoint?> GetCheckpointAsync(SinkPartition partition, CancellationToken cancellationToken) =>
            new(StepAsync<SinkCheckpoint?>(nameof(GetCheckpointAsync), () =>
                Task.FromResult(group.Committed.TryGetValue(partition, out var found) ? found : (SinkCheckpoint?)null)));

        public override ValueTask CommitAsync(SinkPartition partition, SinkCheckpoint checkpoint, CancellationToken cancellationToken) =>
            new(StepAsync<object>(nameof(CommitAsync), () =>
            {
                Assert.InRange(checkpoint.Metadata.Length, 0, 4096);
                group.Committed[partition] = group.newest == this ? checkpoint : throw new IOException("The task was replaced.");
                return Task.CompletedTask;
            }));

        internal override ValueTask<string?> GetTopicIdAsync(string topic, CancellationToken cancellationToken) => new(group.TopicId);

        public async Task<T> StepAsync<T>(string name, Func<Task> call)
        {
            await oneStep.WaitAsync();
            try
            {
                var running = IsKilled ? throw new IOException("The task was killed.") : call();
                await running;
                await AfterStep(name);
                return running is Task<T> result ? await result : default!;
            }
            finally
            {
                oneStep.Release();
            }
        }

        public ValueTask DisposeAsync() => Sink.DisposeAsync();
    }

    private sealed class InterceptedSink<T>(StorageSink<T> real, IStagingStore? store, Member member) : StorageSink<T>
        where T : StorageSinkOptions
    {
        public override FileLayout CreateLayout() => real.CreateLayout();

        public override IStagingStore CreateStore(FileLayout layout)
        {
            member.Store = store ?? real.CreateStore(layout);
            var proxy = DispatchProxy.Create<IStagingStore, SteppedStore>();
            ((SteppedStore)proxy).Member = member;
            return proxy;
        }
    }
}

/// <summary>Passes each call to a store through its task's <see cref="SinkGroup.Member.AfterStep"/>.</summary>
public class SteppedStore : DispatchProxy
{
    internal SinkGroup.Member Member { get; set; } = null!;

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var method = targetMethod!;
        if (method.Name == nameof(IStagingStore.ListPublishedAsync))
        {
            return method.Invoke(Member.Store, args);
        }

        var call = () => (Task)method.Invoke(Member.Store, BindingFlags.DoNotWrapExceptions, null, args, null)!;
        return method.ReturnType == typeof(void)
            ? call()
            : Member.GetType().GetMethod(nameof(Member.StepAsync))!
                .MakeGenericMethod(method.ReturnType.GenericTypeArguments.FirstOrDefault(typeof(object)))
                .Invoke(Member, [method.Name, call]);
    }
}
