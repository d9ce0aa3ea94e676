using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol.MetadataRecords;

namespace ActorBroker.InternalTopics;

/// <summary>The metadata record that hides a deleted topic, and brings it back. See <c>docs/formats/deleted-topics.md</c>.</summary>
internal static class RenameRecords
{
    private const long NotDeleted = -1;

    public static MetadataRecordKind Kind => MetadataRecordKind.Of<TopicRenamed, RenameTopicRecord>(Write, Read);

    private static (RenameTopicRecord, short) Write(TopicRenamed change) => (new()
    {
        TopicId = change.Id.Value,
        Name = change.Name,
        ExpiresAtMs = change.History.ExpiresAtMs ?? NotDeleted,
        FormerNames =
            [.. change.History.Names.Select(static one =>
                new RenameTopicRecord.FormerTopicName { Name = one.Name, UntilMs = one.UntilMs })],
    }, 0);

    private static TopicRenamed Read(RenameTopicRecord record) => new(new TopicId(record.TopicId), record.Name, new(
        [.. record.FormerNames.Select(static one => new FormerName(one.Name, one.UntilMs))],
        record.ExpiresAtMs == NotDeleted ? null : record.ExpiresAtMs));
}
