namespace ActorBroker.Client.Hosting;

/// <summary>
/// A consumed record that is not finished yet. While it is running, only its worker changes it. Times are
/// <see cref="Environment.TickCount64"/> values.
/// </summary>
internal class PendingRecord(ConsumeResult record)
{
    private volatile bool isLost;

    public ConsumeResult Record => record;

    public long SizeInBytes { get; } = SizeOf(record);

    /// <summary>Gets or sets the earliest time of the next attempt.</summary>
    public long NotBeforeMs { get; set; }

    /// <summary>Gets or sets whether the record has failed, alone or in a batch. It then runs in a batch of one.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Gets or sets the number of failed attempts that count toward the retry limit.</summary>
    public int Attempts { get; set; }

    /// <summary>Gets or sets the number of backoffs so far, which determines the next backoff.</summary>
    public int Backoffs { get; set; }

    /// <summary>Gets or sets the retry topic or dead-letter topic to which the record is bound, and the reason.</summary>
    public (string Topic, Exception Error)? Forwarding { get; set; }

    /// <summary>Gets or sets the time at which the first attempt started.</summary>
    public long? StartedAtMs { get; set; }

    /// <summary>Gets or sets whether a share group's lock has ended, so that the record must not be handled.</summary>
    public bool IsLost
    {
        get => isLost;
        set => isLost = value;
    }

    public ScheduleState State { get; set; }

    /// <summary>Gets or sets the position in the order of arrival. Unlike the offset, it never goes back.</summary>
    public long Sequence { get; set; }

    public long ArrivedAtMs { get; set; }

    /// <summary>Gets or sets the next record that must wait for this record.</summary>
    public PendingRecord? Next { get; set; }

    /// <summary>Called under the dispatcher's lock when the record has been handled, forwarded or dropped as lost.</summary>
    public virtual void OnFinished()
    {
    }

    private static long SizeOf(ConsumeResult record)
    {
        var size = (long)record.Key.GetValueOrDefault().Length + record.Value.GetValueOrDefault().Length;
        for (var i = 0; i < record.Headers.Count; i++)
        {
            size += record.Headers[i].Key.Length + record.Headers[i].Value.GetValueOrDefault().Length;
        }

        return size;
    }
}

/// <summary>The state of a record in the <see cref="HandlerScheduler"/>.</summary>
internal enum ScheduleState
{
    /// <summary>It waits for an earlier record.</summary>
    Blocked,

    /// <summary>It waits for its backoff or for a free worker.</summary>
    Queued,
    Running,
    Finished,
}
