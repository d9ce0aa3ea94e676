using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model.Services;

namespace ActorBroker.Node.Workers;

/// <summary>
/// Runs the units of one kind that the service lists and that sharding has placed on this node. It outlives both
/// sides: the service can restart, and the node can rejoin with a new actor system.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The service disposes the runner through its participation.")]
internal sealed class ShardedWork
{
    /// <summary>Covers a failover, but not a later fault of the restarted node.</summary>
    private const int ExitMemoryMs = 15_000;

    private readonly ConcurrentDictionary<int, long> exitedAtMs = [];
    private readonly Lock gate = new();
    private readonly HashSet<string> hosted = [];
    private LocalWorkGroup? runner;
    private volatile ImmutableHashSet<string>? units;

    public event Action? UnitsChanged;

    /// <inheritdoc cref="IWorkGroup.FindTimeUntilRemoval"/>
    public Func<TimeSpan> FindTimeUntilRemoval { get; init; } = static () => TimeSpan.Zero;

    /// <summary>Gets the units of the whole cluster; null while the local service accepts no work.</summary>
    public ImmutableHashSet<string>? Units => units;

    public IWorkGroup Join(WorkKind kind)
    {
        lock (gate)
        {
            runner = new LocalWorkGroup(kind);
            Publish(runner, null);
            return new Participation(this, runner);
        }
    }

    public void OnExited(int node) => exitedAtMs[node] = Environment.TickCount64;

    public void Host(string unit)
    {
        lock (gate)
        {
            hosted.Add(unit);
            if (units?.Contains(unit) == true)
            {
                runner!.Start(unit);
            }
        }
    }

    /// <summary>Completes when the unit no longer runs on this node.</summary>
    public Task ReleaseAsync(string unit)
    {
        lock (gate)
        {
            hosted.Remove(unit);
            return runner?.StopAsync(unit) ?? Task.CompletedTask;
        }
    }

    private void Publish(LocalWorkGroup source, ImmutableHashSet<string>? listed)
    {
        lock (gate)
        {
            if (source == runner)
            {
                units = listed;
                source.Set(listed?.Intersect(hosted) ?? []);
                UnitsChanged?.Invoke();
            }
        }
    }

    private void Leave(LocalWorkGroup source)
    {
        lock (gate)
        {
            Publish(source, null);
            runner = source == runner ? null : runner;
        }
    }

    private sealed class Participation(ShardedWork work, LocalWorkGroup runner) : IWorkGroup
    {
        public void Set(IEnumerable<string> units) => work.Publish(runner, [.. units]);

        public bool HasExited(int node) => work.exitedAtMs.TryGetValue(node, out var atMs) && Environment.TickCount64 - atMs < ExitMemoryMs;

        public TimeSpan FindTimeUntilRemoval() => work.FindTimeUntilRemoval();

        public async ValueTask DisposeAsync()
        {
            await runner.DisposeAsync().ConfigureAwait(false);
            work.Leave(runner);
        }
    }
}
