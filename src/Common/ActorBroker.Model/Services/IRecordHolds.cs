namespace ActorBroker.Model.Services;

/// <summary>Delays retention and compaction on this node until MQTT has copied the messages that sessions wait for.</summary>
internal interface IRecordHolds
{
    /// <summary>Replaces the offsets from which records must stay. Any thread may call it.</summary>
    void Hold(IReadOnlyDictionary<(Guid TopicId, int Partition), long> offsets);
}
