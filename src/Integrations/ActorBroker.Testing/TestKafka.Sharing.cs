using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Testing.Disks;

namespace ActorBroker.Testing;

/// <summary>For many tests with one cluster.</summary>
public sealed partial class TestKafka
{
    private const int LongestName = 200;

    private static int names;

    /// <summary>A name for a topic or a group that nobody else in this process gets.</summary>
    /// <param name="test">For people who look; by default the method that calls.</param>
    public static string NewName([CallerMemberName] string test = "")
    {
        var legal = string.Concat(test.Select(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' ? letter : '-'));
        return $"{(legal.Length > LongestName ? legal[..LongestName] : legal)}-{Interlocked.Increment(ref names)}";
    }

    /// <summary>Makes a topic for one test.</summary>
    /// <param name="test">As for <see cref="NewName"/>.</param>
    /// <returns>The topic's name.</returns>
    /// <exception cref="KafkaException">The settings are wrong.</exception>
    public async Task<string> NewTopicAsync(int partitions = 1, IReadOnlyDictionary<string, string?>? configs = null, [CallerMemberName] string test = "", CancellationToken cancellation = default)
    {
        var name = NewName(test);
        (await Admin.CreateTopicsAsync([new NewTopic(name, partitions) { Configs = configs ?? new Dictionary<string, string?>() }], cancellation: cancellation).ConfigureAwait(false))[0].ThrowIfFailed();
        return name;
    }

    /// <summary>
    /// Keeps all topics, records, groups and users as they are, to come back to them with <see cref="RestoreAsync"/>. The nodes stop for it and start again: clients notice that as they would notice any restart.
    /// </summary>
    /// <exception cref="InvalidOperationException">The data are not in memory.</exception>
    public async Task<KafkaSnapshot> SnapshotAsync(CancellationToken cancellation = default)
    {
        KafkaSnapshot? snapshot = null;
        await WithStoppedNodesAsync(disk => snapshot = new KafkaSnapshot(this, disk.Copy()), cancellation).ConfigureAwait(false);
        return snapshot!;
    }

    /// <summary>
    /// Brings everything back as it was. Producers and consumers from before have to be made anew, since they remember what has not happened any more; time does not go back.
    /// </summary>
    /// <exception cref="ArgumentException">The snapshot is another cluster's.</exception>
    public Task RestoreAsync(KafkaSnapshot snapshot, CancellationToken cancellation = default) => snapshot.Owner == this
        ? WithStoppedNodesAsync(disk => disk.Replace(snapshot.Files), cancellation)
        : throw new ArgumentException("the snapshot is another cluster's; each cluster restores its own", nameof(snapshot));

    private async Task WithStoppedNodesAsync(Action<MemoryDisk> action, CancellationToken cancellation)
    {
        ThrowIfDisposed();
        if (memory is null)
        {
            throw new InvalidOperationException($"snapshots are taken of clusters in memory, and this one is in {options.DataDirectory}; leave {nameof(TestKafkaOptions.DataDirectory)} out, or copy the directory while no cluster has it");
        }

        await Task.WhenAll(nodes.Select(static node => node.EndAsync(closesLogs: true))).ConfigureAwait(false);
        action(memory);
        await StartNodesAsync(cancellation).ConfigureAwait(false);
    }
}

/// <summary>Everything that a cluster had at one moment.</summary>
public sealed class KafkaSnapshot
{
    internal KafkaSnapshot(TestKafka owner, MemoryFolder files) => (Owner, Files) = (owner, files);

    internal TestKafka Owner { get; }

    internal MemoryFolder Files { get; }
}
