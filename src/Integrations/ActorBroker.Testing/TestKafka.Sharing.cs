using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Testing.Disks;

namespace ActorBroker.Testing;

/// <summary>Methods for sharing one cluster among many tests.</summary>
public sealed partial class TestKafka
{
    private const int LongestName = 200;

    private static int names;

    /// <summary>Returns a topic or group name that is unique within this process.</summary>
    /// <param name="test">A readable name prefix. The default is the name of the calling method.</param>
    public static string NewName([CallerMemberName] string test = "")
    {
        var legal = string.Concat(test.Select(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' ? letter : '-'));
        return $"{(legal.Length > LongestName ? legal[..LongestName] : legal)}-{Interlocked.Increment(ref names)}";
    }

    /// <summary>Creates a uniquely named topic for one test.</summary>
    /// <param name="test">A readable name prefix. The default is the name of the calling method.</param>
    /// <returns>The topic's name.</returns>
    /// <exception cref="KafkaException">The topic settings are invalid.</exception>
    public async Task<string> NewTopicAsync(int partitions = 1, IReadOnlyDictionary<string, string?>? configs = null, [CallerMemberName] string test = "", CancellationToken cancellation = default)
    {
        var name = NewName(test);
        (await Admin.CreateTopicsAsync([new NewTopic(name, partitions) { Configs = configs ?? new Dictionary<string, string?>() }], cancellation: cancellation).ConfigureAwait(false))[0].ThrowIfFailed();
        return name;
    }

    /// <summary>
    /// Captures all topics, records, groups and users for <see cref="RestoreAsync"/>. This restarts the nodes, which
    /// clients see as a normal restart.
    /// </summary>
    /// <exception cref="InvalidOperationException">The cluster does not store its data in memory.</exception>
    public async Task<KafkaSnapshot> SnapshotAsync(CancellationToken cancellation = default)
    {
        KafkaSnapshot? snapshot = null;
        await WithStoppedNodesAsync(disk => snapshot = new KafkaSnapshot(this, disk.Copy()), cancellation).ConfigureAwait(false);
        return snapshot!;
    }

    /// <summary>
    /// Restores a snapshot. Recreate existing producers and consumers afterwards, because their state is stale. The
    /// clock is not reset.
    /// </summary>
    /// <exception cref="ArgumentException">The snapshot belongs to another cluster.</exception>
    public Task RestoreAsync(KafkaSnapshot snapshot, CancellationToken cancellation = default) => snapshot.Owner == this
        ? WithStoppedNodesAsync(disk => disk.Replace(snapshot.Files), cancellation)
        : throw new ArgumentException("The snapshot belongs to another cluster.", nameof(snapshot));

    private async Task WithStoppedNodesAsync(Action<MemoryDisk> action, CancellationToken cancellation)
    {
        ThrowIfDisposed();
        if (memory is null)
        {
            throw new InvalidOperationException(
                $"Snapshots require an in-memory cluster, but this cluster stores its data in {options.DataDirectory}. Leave "
                + $"{nameof(TestKafkaOptions.DataDirectory)} unset, or copy the directory while the cluster is stopped.");
        }

        await Task.WhenAll(nodes.Select(static node => node.EndAsync(closesLogs: true))).ConfigureAwait(false);
        action(memory);
        await StartNodesAsync(cancellation).ConfigureAwait(false);
    }
}

/// <summary>A point-in-time copy of a cluster's data.</summary>
public sealed class KafkaSnapshot
{
    internal KafkaSnapshot(TestKafka owner, MemoryFolder files) => (Owner, Files) = (owner, files);

    internal TestKafka Owner { get; }

    internal MemoryFolder Files { get; }
}
