using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Controllers;

/// <summary>
/// The acceptor's promise on disk: <c>quorum-state</c> beside the journal, with the names of Kafka's file of that name (QuorumStateData 1, JSON). The file is
/// replaced whole, and on disk before the promise is given. A directory id of its own tells this disk from another of the same node.
/// </summary>
internal static class QuorumStateFile
{
    public const string Name = "quorum-state";

    private const string LeaderEpoch = "leaderEpoch";
    private const string VotedId = "votedId";
    private const string VotedDirectoryId = "votedDirectoryId";
    private const string DataVersion = "data_version";

    /// <summary>The promised epoch; <see cref="ControllerEpoch.None"/> when none was ever given.</summary>
    /// <exception cref="InvalidDataException">The file is damaged: the promise is unknown, and the replica must not take part.</exception>
    public static ControllerEpoch Read(IFileSystem files, string directory)
    {
        var path = Path.Combine(directory, Name);
        if (!files.FileExists(path))
        {
            return ControllerEpoch.None;
        }

        try
        {
            using var file = files.Open(path, FileOpenMode.Existing);
            var bytes = new byte[checked((int)file.Length)];
            file.Read(bytes, 0);
            using var json = JsonDocument.Parse(bytes);
            return new ControllerEpoch(json.RootElement.GetProperty(LeaderEpoch).GetInt32());
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new InvalidDataException(
                $"{path} is damaged: {e.Message}. Without it, this node cannot recover its quorum votes; remove the node's "
                + $"metadata directory so that it rejoins with an empty one", e);
        }
    }

    /// <summary>Replaces the file; it survives a power failure when this returns.</summary>
    public static void Write(IFileSystem files, string directory, ControllerEpoch epoch, NodeId proposer, JournalReplica self) =>
        AtomicFile.WriteSector(files, Path.Combine(directory, Name), Encode(epoch, proposer, self));

    private static byte[] Encode(ControllerEpoch epoch, NodeId proposer, JournalReplica self) => Encoding.UTF8.GetBytes(string.Create(
        CultureInfo.InvariantCulture,
        $$"""{"leaderId":-1,"{{LeaderEpoch}}":{{epoch.Value}},"{{VotedId}}":{{proposer.Value}},"{{VotedDirectoryId}}":"{{new TopicId(self.DirectoryId)}}","{{DataVersion}}":1}"""));
}
