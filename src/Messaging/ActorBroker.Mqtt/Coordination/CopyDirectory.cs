using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Where the copies of waiting messages are. Every change must be a decision of the <see cref="StateWriter"/>.</summary>
internal sealed class CopyDirectory(EngineContext context, StateWriter writer)
{
    private static readonly Comparer<MessageCopy> ByEnd =
        Comparer<MessageCopy>.Create(static (left, right) => left.End.CompareTo(right.End));

    private readonly Dictionary<int, List<MessageCopy>> streams = [];
    private long[] ends = [];

    /// <summary>Gets the replicated values of <see cref="EndOf"/>.</summary>
    public long[] StoredEnds { get; private set; } = [];

    /// <summary>Gets the ids of the records that must be deleted from the topic of waiting messages.</summary>
    public List<long> Unused { get; } = [];

    public long Bytes { get; private set; }

    /// <summary>Returns the offset below which every waiting message of a stream has a copy.</summary>
    public long EndOf(int stream) => stream < ends.Length ? ends[stream] : 0;

    /// <summary>Returns the copies that end after a position, in order.</summary>
    public IEnumerable<MessageCopy> From(StreamOffset position) => ListOf(position.Stream).Skip(IndexOf(position));

    public void Load(Dictionary<string, byte[]> stored)
    {
        var (topic, json) = (context.Options.SessionTopic, MqttJson.Default);
        StoredEnds = ends = StateChanges.Decode(
            context, topic, StateKeys.Copied, stored.GetValueOrDefault(StateKeys.Copied), json.Int64Array, static _ => true) ?? [];
        var copies = stored.Where(static one => one.Key.StartsWith(StateKeys.Copy, StringComparison.Ordinal))
            .Select(one => StateChanges.Decode(context, topic, one.Key, one.Value, json.MessageCopy, static _ => true))
            .OfType<MessageCopy>().Order(ByEnd).ToLookup(static copy => copy.End > 0);
        copies[true].ToList().ForEach(Insert);
        Unused.AddRange(copies[false].Select(static copy => copy.Id));
    }

    public CopyLocation Locate(StreamOffset position)
    {
        // Only a write shows that no other coordinator has made further copies.
        writer.Changes.Put(StateKeys.Copied, ends, MqttJson.Default.Int64Array);
        return new(From(position).FirstOrDefault(), EndOf(position.Stream));
    }

    public void Advance(int stream, long end)
    {
        var next = new long[Math.Max(ends.Length, stream + 1)];
        ends.CopyTo(next, 0);
        next[stream] = end;
        ends = next;
        writer.Changes.Put(StateKeys.Copied, next, MqttJson.Default.Int64Array);
        writer.OnceStored(() => StoredEnds = next);
    }

    /// <summary>Notes a record before it is written, so that the next coordinator deletes it unless it has been added.</summary>
    public void Reserve(long id) => Save(new(id));

    /// <summary>Removes the entry of a record that has been deleted.</summary>
    public void Forget(long id) => writer.Changes.Delete($"{StateKeys.Copy}{id}");

    /// <param name="removed">Consecutive copies of one stream.</param>
    public void Replace(List<MessageCopy> removed, params MessageCopy?[] added)
    {
        if (removed is [var first, ..])
        {
            ListOf(first.Stream).RemoveRange(IndexOf(new(first.Stream, first.First)), removed.Count);
            Bytes -= removed.Sum(static copy => (long)copy.Bytes);
            removed.ForEach(copy => Reserve(copy.Id));
            writer.OnceStored(() => Unused.AddRange(removed.Select(static copy => copy.Id)));
        }

        foreach (var copy in added.OfType<MessageCopy>())
        {
            Insert(copy);
            Save(copy);
        }
    }

    private void Save(MessageCopy copy) => writer.Changes.Put($"{StateKeys.Copy}{copy.Id}", copy, MqttJson.Default.MessageCopy);

    private void Insert(MessageCopy copy)
    {
        ListOf(copy.Stream).Insert(IndexOf(new(copy.Stream, copy.First)), copy);
        Bytes += copy.Bytes;
    }

    private List<MessageCopy> ListOf(int stream) => streams.TryGetValue(stream, out var copies) ? copies : streams[stream] = [];

    private int IndexOf(StreamOffset position)
    {
        var index = ListOf(position.Stream).BinarySearch(new(0, End: position.Offset), ByEnd);
        return index < 0 ? ~index : index + 1;
    }
}
