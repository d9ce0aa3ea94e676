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

    /// <summary>Returns the promised epoch, <see cref="ControllerEpoch.None"/> without a file, or null if the file is damaged.</summary>
    public static ControllerEpoch? TryRead(IFileSystem files, string directory) => TryRead(files, directory, out _);

    /// <inheritdoc cref="TryRead(IFileSystem, string)"/>
    /// <param name="replicaId">The id of the replica that gave the promise; empty if unknown.</param>
    public static ControllerEpoch? TryRead(IFileSystem files, string directory, out Guid replicaId)
    {
        replicaId = Guid.Empty;
        if (AtomicFile.TryRead(files, Path.Combine(directory, Name)) is not { } bytes)
        {
            return ControllerEpoch.None;
        }

        try
        {
            using var json = JsonDocument.Parse(bytes);
            if (json.RootElement.TryGetProperty(VotedDirectoryId, out var text) && TopicId.TryParse(text.GetString() ?? "", out var id))
            {
                replicaId = id.Value;
            }

            return new ControllerEpoch(json.RootElement.GetProperty(LeaderEpoch).GetInt32());
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Replaces the file; it survives a power failure when this returns.</summary>
    public static void Write(IFileSystem files, string directory, ControllerEpoch epoch, NodeId proposer, JournalReplica self) =>
        AtomicFile.WriteSector(files, Path.Combine(directory, Name), Encode(epoch, proposer, self));

    private static byte[] Encode(ControllerEpoch epoch, NodeId proposer, JournalReplica self) => Encoding.UTF8.GetBytes(string.Create(
        CultureInfo.InvariantCulture,
        $$"""{"leaderId":-1,"{{LeaderEpoch}}":{{epoch.Value}},"{{VotedId}}":{{proposer.Value}},"{{VotedDirectoryId}}":"{{new TopicId(self.DirectoryId)}}","{{DataVersion}}":1}"""));
}
