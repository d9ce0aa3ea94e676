namespace ActorBroker.Connect.Hosting;

/// <summary>Reads the history of mirrors from the node's metadata.</summary>
internal sealed class NodeMirrorHistory(ServiceContext context) : IMirrorHistory
{
    public MirrorHistory? Find(SinkPartition partition, string topicId)
    {
        if (context.Node.FindMirror(partition.Topic) is not { } mirror || !Guid.TryParse(topicId, out var id) || mirror.Id != id)
        {
            return null;
        }

        var (epoch, offset) = mirror.Truncations.GetValueOrDefault(partition.Partition, (-1, -1));
        return new(
            mirror.SourceId == Guid.Empty ? null : mirror.SourceId.ToString("N"),
            mirror.SwitchOffsets.TryGetValue(partition.Partition, out var end) ? end : null, epoch, offset);
    }
}
