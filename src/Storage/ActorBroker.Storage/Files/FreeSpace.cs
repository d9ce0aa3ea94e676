namespace ActorBroker.Storage.Files;

/// <summary>How much room a data directory has, and when it will have none at the rate at which it went lately. One thread notes, any thread asks.</summary>
public sealed class FreeSpace
{
    /// <summary>For a directory that does not fill: ten years, more than anybody looks ahead.</summary>
    public const long Never = 10L * 365 * 24 * 3_600;

    private const long Interval = 10 * 60 * 1_000;
    private const long Day = 24 * 60 * 60 * 1_000;

    private readonly Lock gate = new();

    /// <summary>One note of every ten minutes of the last day, oldest first.</summary>
    private readonly Queue<(long AtMs, long Bytes)> notes = new();
    private long lastNoteMs = long.MinValue;
    private (long AtMs, long Bytes) now;

    /// <summary>When somebody looked last.</summary>
    public long AvailableBytes
    {
        get
        {
            lock (gate)
            {
                return now.Bytes;
            }
        }
    }

    /// <param name="atMs">Milliseconds since 1970.</param>
    public void Note(long availableBytes, long atMs)
    {
        lock (gate)
        {
            now = (atMs, availableBytes);
            if (notes.Count > 0 && atMs - lastNoteMs < Interval)
            {
                return;
            }

            lastNoteMs = atMs;
            notes.Enqueue(now);
            while (notes.Peek().AtMs < atMs - Day)
            {
                notes.Dequeue();
            }
        }
    }

    /// <summary>Seconds until only <paramref name="reserve"/> is left; <see cref="Never"/> while nothing is lost, or it is not known yet.</summary>
    public long SecondsUntilFull(long reserve)
    {
        lock (gate)
        {
            if (notes.Count == 0 || now.AtMs - notes.Peek().AtMs < Interval)
            {
                return Never;
            }

            var first = notes.Peek();
            var perMs = (double)(first.Bytes - now.Bytes) / (now.AtMs - first.AtMs);
            return perMs <= 0 ? Never : (long)Math.Clamp(Math.Round((now.Bytes - reserve) / perMs / 1_000), 0, Never);
        }
    }
}
