using System.Text.Json;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>Fills a context from each mirror of another cluster's schemas topic. This class is thread-safe.</summary>
internal sealed class MirroredRegistries(ServiceContext context, RegistryReader reader, RegistryWriter writer, CancellationToken stopping)
{
    public const string ImportPath = "/v1/metadata/imports";

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<Guid, Followed> followed = [];
    private volatile string? problem;

    public string? Problem => problem;

    /// <summary>Imports in the background, for the readers that use only what is already loaded.</summary>
    public async Task RunAsync()
    {
        while (true)
        {
            if (context.Node.SchemaMirrors.Count > 0 && !Follow().TrueForAll(one => IsImported(one.Topic, one.Context, reader.State)))
            {
                await CatchUpAsync(stopping).ConfigureAwait(false);
            }

            await Task.Delay(Poll, context.Time, stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Rejects a change to a context that can still receive ids from its source.</summary>
    public void RequireWritable(RegistryState state, IReadOnlyList<RegistryRecord> records)
    {
        foreach (var mirror in context.Node.SchemaMirrors.Where(mirror => records.Any(record => IsIn(record, mirror.SchemaContext!))))
        {
            if (mirror.IsReadOnly)
            {
                throw new RegistryRejection(
                    RegistryCode.NotPermitted,
                    $"The context {mirror.SchemaContext} is read-only while the cluster link {mirror.Link} mirrors {mirror.Name}. Make the "
                    + $"change at the source, or run 'actorbroker links --promote --link {mirror.Link} --topic {mirror.Name}'.");
            }

            if (Follow().Exists(one => one.Topic.Name == mirror.Name && !IsImported(one.Topic, one.Context, state)))
            {
                throw new RegistryRejection(RegistryCode.TimedOut, $"The schemas in {mirror.Name} are not imported yet. Retry later.");
            }
        }

        static bool IsIn(RegistryRecord record, string root) =>
            JsonSerializer.Deserialize(record.Key.Bytes, RegistryRecordJson.Compact.RegistryRecordKey) is { Subject: { } subject }
            && SubjectSource.IsWithin(SubjectName.Parse(subject).Context, root);
    }

    /// <summary>Imports what the mirrors have. A failure is only reported, so that this cluster's own schemas stay available.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        string? failure = null;
        try
        {
            var imports = await ReadAsync(cancellation).ConfigureAwait(false);
            if (context.Dormancy.IsDormant || imports.TrueForAll(import => import.IsDone(reader.State)))
            {
                return;
            }

            for (var isDone = false; !isDone;)
            {
                isDone = await ImportAsync(isForwarded: false, cancellation).ConfigureAwait(false);
            }

            await reader.CatchUpOwnAsync(cancellation).ConfigureAwait(false);
        }
        catch (RegistryRejection rejection)
        {
            failure = $"failed to import the schemas of a cluster link: {rejection.Message.TrimEnd('.')}";
        }
        finally
        {
            problem = failure;
        }
    }

    /// <summary>Writes one batch on the leader of the schemas topic, and returns whether nothing is left.</summary>
    public async Task<bool> ImportAsync(bool isForwarded, CancellationToken cancellation)
    {
        var imports = await ReadAsync(cancellation).ConfigureAwait(false);
        var write = new RegistryWrite(new(context.Self, "POST", ImportPath, []), isForwarded, state => new(
            next => imports.TrueForAll(import => import.IsDone(next)) ? "true"u8.ToArray() : "false"u8.ToArray(),
            imports.Select(import => import.Next(state)).FirstOrDefault(static records => records is not []) ?? []));
        var (status, body) = await writer.ExecuteAsync(write with { IsImport = true }, cancellation).ConfigureAwait(false);
        return status == 200
            ? body.AsSpan().SequenceEqual("true"u8)
            : throw new RegistryRejection(RegistryCode.ForwardingFailed, $"The leader of {reader.Topic.Name} returned HTTP {status}.");
    }

    private static bool IsImported(StateTopic<RegistryState> topic, string target, RegistryState state) =>
        !topic.IsBehind && new SchemaImport(topic.State, target).IsDone(state);

    private async Task<List<SchemaImport>> ReadAsync(CancellationToken cancellation)
    {
        var imports = new List<SchemaImport>();
        foreach (var (topic, target) in Follow().Where(static one => one.Topic.Failure is null))
        {
            using var timeout = context.Time.Timeout(context.Options.Registry.RequestTimeoutMs / 4, cancellation);
            var read = topic.ReadAsync(timeout.Token);
            await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            imports.AddRange(read.IsCompletedSuccessfully ? [new(topic.State, target)] : []);
        }

        return imports;
    }

    private List<(StateTopic<RegistryState> Topic, string Context)> Follow()
    {
        var mirrors = context.Node.SchemaMirrors.ToList();
        lock (followed)
        {
            foreach (var (id, gone) in followed.Where(entry => !mirrors.Exists(one => one.Id == entry.Key)).ToList())
            {
                followed.Remove(id);
                gone.Deleted.SetResult();
            }

            foreach (var mirror in mirrors.Where(one => !followed.ContainsKey(one.Id)))
            {
                var options = new StateTopicOptions(mirror.Name, "actorbroker-registry") { ReadsMirror = true };
                _ = FollowAsync(followed[mirror.Id] = new(new(context, options, new(), RegistryReplay.Edit)));
            }

            return mirrors.ConvertAll(one => (followed[one.Id].Topic, one.SchemaContext!));
        }
    }

    private async Task FollowAsync(Followed mirror)
    {
        using var topic = mirror.Topic;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var running = topic.RunAsync(stop.Token);
        await Task.WhenAny(running, mirror.Deleted.Task).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed record Followed(StateTopic<RegistryState> Topic)
    {
        public TaskCompletionSource Deleted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
