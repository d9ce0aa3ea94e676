using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Controllers.Tests;

/// <summary>
/// The log directory of a voter that has crashed. Two controllers have written to its journal and created the topics
/// first, second and third, each of which has a log here.
/// </summary>
internal sealed class JournalFixture : IDisposable
{
    public static readonly NodeId Node = new(1);
    public static readonly string[] Topics = ["first", "second", "third"];

    private readonly DirectoryInfo directory = Scratch.Create("journal-fixture-");
    private ClusterImage image = ClusterImage.Empty;

    /// <param name="hasSnapshot">Whether a snapshot replaces the batches up to the first topic.</param>
    public JournalFixture(bool hasSnapshot = false)
    {
        using var logs = OpenLogs();
        var journal = MetadataJournal.Open(logs, Node, TimeProvider.System);
        var voters = VoterSet.Of([Self = journal.Self]);
        BeginEpoch(journal, 1);
        Append(journal, 1, JournalBatchKind.Voters, voters);
        CreateTopic(logs, journal, Topics[0]);
        if (hasSnapshot)
        {
            var end = journal.Outline.End;
            journal.StoreSnapshot(end, voters, MetadataSnapshot.Encode(image, end, voters, 0));
            journal.StartAt(end, isWhole: false);
        }

        BeginEpoch(journal, 4);
        CreateTopic(logs, journal, Topics[1]);
        CreateTopic(logs, journal, Topics[2]);
        End = journal.Outline.End;
    }

    public JournalReplica Self { get; }

    public JournalPosition End { get; }

    public string Root => directory.FullName;

    public string JournalDirectory => Path.Combine(Root, "__cluster_metadata-0");

    public string FileOf(string pattern) => Directory.GetFiles(JournalDirectory, pattern).Max(StringComparer.Ordinal)!;

    /// <summary>Flips a bit in the first occurrence of a text.</summary>
    public static void Flip(string path, string text)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        file.Position = bytes.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes(text));
        file.WriteByte((byte)(bytes[file.Position] ^ 2));
    }

    /// <summary>Opens the journal as a starting node does, and closes it again.</summary>
    public MetadataJournal Start(bool hasOtherVoters)
    {
        var repair = new JournalRepair(RealFileSystem.Instance, [Root], Node, hasOtherVoters, NullLogger.Instance);
        repair.CheckFiles();
        using var logs = OpenLogs();
        return repair.Open(logs, TimeProvider.System);
    }

    public void Dispose() => directory.Delete(recursive: true);

    private static void BeginEpoch(MetadataJournal journal, int epoch)
    {
        journal.StorePromise(new ControllerEpoch(epoch), Node);
        Append(journal, epoch, JournalBatchKind.LeaderChange, voters: null);
    }

    private static void Append(MetadataJournal journal, int epoch, JournalBatchKind kind, VoterSet? voters)
    {
        var batch = new JournalBatch(new ControllerEpoch(epoch), journal.Outline.EndOffset, 1, kind, voters);
        Append(journal, batch, JournalRecords.OfControl(batch, Node, voters, 0));
    }

    private static void Append(MetadataJournal journal, JournalBatch batch, byte[] bytes)
    {
        journal.Outline = journal.Outline.Append(batch);
        journal.Write(bytes);
        journal.Flush();
    }

    private void CreateTopic(LogManager logs, MetadataJournal journal, string name)
    {
        var id = TopicId.NewRandom();
        MetadataEvent[] events =
        [
            new TopicCreated(id, name),
            new PartitionCreated(id, new PartitionImage(0, [Node], [Node], Node, default, default)),
            new ConfigChanged(ConfigResource.Topic(name), "retention.ms", "7"),
        ];
        var batch = new JournalBatch(journal.Outline.LastEpoch, journal.Outline.EndOffset, events.Length);
        Append(journal, batch, JournalRecords.OfEvents(batch.BaseOffset, batch.Epoch, events, 0));
        image = events.Aggregate(image, (before, change) => before.Apply(change));
        logs.GetOrCreate(new TopicPartition(name, 0), id, LogConfig.Default);
    }

    private LogManager OpenLogs() =>
        LogManager.Open(new LogManagerOptions { Directories = [Root], NodeId = Node, ConfigOf = _ => MetadataJournal.Config });
}
