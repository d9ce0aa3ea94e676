using System.Text;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace Simulation;

/// <summary>Writes a stopped node's offsets in the format of the checkpoints, damages a file, and reads it as the broker does.</summary>
internal sealed class SimCheckpoints(World world, SimNode node)
{
    public void DamageHighWatermarks()
    {
        var offsets = Damage(LogFileNames.HighWatermarkCheckpoint, static log => log.HighWatermark, static log => log.End);
        foreach (var (id, log) in node.Logs)
        {
            var read = Math.Min(offsets.GetValueOrDefault(NameOf(id)).Value, log.End);
            log.HighWatermark = read <= log.HighWatermark
                ? read
                : throw new LawBrokenException($"{id.Partition}@{node.Id}: damage raises the high watermark to {read}");
        }
    }

    public void DamageLogStarts()
    {
        var offsets = Damage(LogFileNames.LogStartOffsetCheckpoint, static log => log.Start, static log => log.HighWatermark);
        foreach (var (id, log) in node.Logs)
        {
            log.DeleteBefore(Offset.Min(offsets.GetValueOrDefault(NameOf(id)), new Offset(log.End)));
        }
    }

    private static TopicPartition NameOf(TopicIdPartition id) => new($"topic{id.TopicId.Value:N}", id.Partition);

    /// <param name="misdirected">The offsets of another checkpoint, whose write may land in this one.</param>
    private Dictionary<TopicPartition, Offset> Damage(string name, Func<SimLog, long> written, Func<SimLog, long> misdirected)
    {
        var (copy, file) = (Encode(written), Encode(written));
        var at = world.Random.Next(file.Length);
        switch (world.Random.Next(4))
        {
            case 0:
                file[at] ^= (byte)(1 << world.Random.Next(8));
                break;
            case 1:
                file.AsSpan(at, world.Between(1, file.Length - at)).Clear();
                break;
            case 2:
                file = file[..at];
                break;
            default:
                file = Encode(misdirected);
                break;
        }

        return CheckedCheckpoint.From(name, file, copy).Offsets;
    }

    private byte[] Encode(Func<SimLog, long> offsetOf) => Encoding.UTF8.GetBytes(
        OffsetCheckpointFile.Format([.. node.Logs.Select(log => KeyValuePair.Create(NameOf(log.Key), new Offset(offsetOf(log.Value))))]));
}
