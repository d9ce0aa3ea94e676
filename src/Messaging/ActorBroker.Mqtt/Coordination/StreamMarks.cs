using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Validates the sessions' offsets, which have no leader epochs, by the furthest position in each epoch of a stream.</summary>
/// <remarks>The marks are stored in the same batches as those offsets. A mark is dropped only after it has been validated.</remarks>
internal sealed class StreamMarks(CoordinatorParts parts)
{
    private readonly Dictionary<(int Stream, int Epoch), StreamMark> marks = [];
    private bool hasChanged;

    private MessageTail Tail => parts.Store.Tail;

    public void Add(IEnumerable<StreamMark> reached)
    {
        foreach (var mark in reached)
        {
            if (!marks.TryGetValue((mark.Stream, mark.Epoch), out var known) || known.Offset < mark.Offset)
            {
                marks[(mark.Stream, mark.Epoch)] = mark;
                hasChanged = true;
            }
        }
    }

    /// <summary>Adds the marks to the current batch if they have changed.</summary>
    public void Save()
    {
        Add(Tail.Marks.Values);
        if (hasChanged)
        {
            StreamMark[] open = [.. marks.Values.Where(mark => Tail.Streams.ElementAtOrDefault(mark.Stream)?.End is null)];
            parts.Writer.Changes.Put(StateKeys.Marks, open, MqttJson.Default.StreamMarkArray);
            hasChanged = false;
        }
    }

    /// <summary>Returns the offset from which a stream's log has lost records that a node had read; null if it has lost none.</summary>
    /// <exception cref="IOException">The partition is unavailable.</exception>
    public async Task<long?> FindDivergenceAsync(LogStream stream)
    {
        var own = Tail.Marks.GetValueOrDefault(stream.Number);
        var isFollowed = own is not null && Tail.Diverged?.Contains(own) != true;
        Add((own ?? Tail.FirstMarkOf(stream)) is { } local ? [local] : []);

        // The tail validates its own position with each read.
        var known = marks.Values.Where(mark => mark.Stream == stream.Number).OrderBy(static mark => mark.Epoch).ToList();
        foreach (var mark in known.Where(mark => !isFollowed || mark != own))
        {
            var offset = await parts.Store.Logs.ValidateAsync(stream.ToPartition(), new(Guid.Empty, mark.Epoch, mark.Offset));
            if (offset < mark.Offset)
            {
                return offset;
            }

            if (mark != known[^1] && mark.Offset <= known[^1].Offset && marks[(mark.Stream, mark.Epoch)] == mark)
            {
                marks.Remove((mark.Stream, mark.Epoch));
            }
        }

        return null;
    }
}
