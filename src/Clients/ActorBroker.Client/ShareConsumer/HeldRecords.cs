using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>The records that a member of a share group has, those that wait for the user among them, and what is to be said of them. Safe for several threads.</summary>
internal sealed class HeldRecords(bool acceptsByItself)
{
    /// <summary>The broker's lock began later than is known here, but not by so much.</summary>
    private const int LateMs = 60_000;

    private readonly Dictionary<(TopicPartition Partition, long Offset), HeldRecord> held = [];
    private readonly Queue<HeldRecord> ready = [];
    private readonly List<(NodeSession Session, Statement Statement)> unsaid = [];
    private readonly HashSet<Statement> unanswered = [];
    private readonly Lock gate = new();
    private HeldRecord? inHand;
    private KafkaException? failure;
    private ErrorCode? implicitError;
    private volatile int lockMs;

    /// <summary>How long records are locked, by the last answer of a broker; 0 before there is one.</summary>
    public int LockMs
    {
        get => lockMs;
        set => lockMs = value;
    }

    /// <summary>Gets whether no record is queued for the application or is being processed by it.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (gate)
            {
                return ready.Count == 0 && inHand is null;
            }
        }
    }

    /// <summary>Finishes the record in hand, and returns the results of all outstanding acknowledgements, including its own.</summary>
    public IReadOnlyList<Task<ErrorCode>> BeginCommit()
    {
        lock (gate)
        {
            FinishInHand();
            return [.. unanswered.Select(static statement => statement.Answer)];
        }
    }

    /// <summary>Returns the first error of an implicit acknowledgement since the last call.</summary>
    public ErrorCode TakeImplicitError()
    {
        lock (gate)
        {
            (var error, implicitError) = (implicitError, null);
            return error ?? ErrorCode.None;
        }
    }

    /// <summary>An error that no retry can mend goes to the user with the next call.</summary>
    public void Fail(KafkaException failure)
    {
        lock (gate)
        {
            this.failure ??= failure;
        }
    }

    /// <summary>The next record that this member still has; the record before counts as processed now.</summary>
    /// <exception cref="KafkaException">An error that has to be told.</exception>
    public bool TryConsume(out ConsumeResult record)
    {
        lock (gate)
        {
            FinishInHand();
            if (this.failure is { } failure)
            {
                this.failure = null;
                throw failure;
            }

            while (ready.TryDequeue(out var next))
            {
                if (!IsHeld(next) || !next.Session.IsConnected)
                {
                    continue; // others may have it
                }

                if (next.LockedUntil <= Environment.TickCount64)
                {
                    Say(next, AcknowledgeType.Release);
                    continue;
                }

                inHand = next;
                record = next.Record;
                return true;
            }

            record = null!;
            return false;
        }
    }

    /// <summary>Where nothing else was said of the record that the user holds, it is accepted, if that is so agreed.</summary>
    public void FinishInHand()
    {
        lock (gate)
        {
            if (inHand is { IsAcknowledged: false } processed && acceptsByItself)
            {
                if (IsHeld(processed))
                {
                    processed.IsAcceptedImplicitly = true;
                    Say(processed, AcknowledgeType.Accept);
                }
                else
                {
                    implicitError ??= ErrorCode.InvalidRecordState;
                }
            }

            inHand = null;
        }
    }

    /// <summary>Leaves the last record unacknowledged, so that the end of its session releases it.</summary>
    public void ForgetInHand()
    {
        lock (gate)
        {
            inHand = null;
        }
    }

    /// <summary>Says what becomes of a record.</summary>
    /// <returns>What the broker answers; at once <see cref="ErrorCode.InvalidRecordState"/> for a record that this member has no more.</returns>
    public Task<ErrorCode> Say(ConsumeResult record, AcknowledgeType type)
    {
        lock (gate)
        {
            return held.TryGetValue((record.Partition, record.Offset), out var known) && ReferenceEquals(known.Record, record)
                ? Say(known, type)
                : Task.FromResult(ErrorCode.InvalidRecordState);
        }
    }

    /// <summary>Takes what a session brought. Whatever this member had of the same offsets before it has lost.</summary>
    /// <param name="gaps">Offsets that the member has, and that have no record.</param>
    public void Add(NodeSession session, TopicIdPartition partition, IReadOnlyList<HeldRecord> records, IEnumerable<long> gaps)
    {
        lock (gate)
        {
            foreach (var record in records)
            {
                held[KeyOf(record)] = record;
                ready.Enqueue(record);
            }

            foreach (var offset in gaps)
            {
                Say(session, new Statement(partition, offset, AcknowledgeType.Gap));
            }

            ForgetLate();
        }
    }

    /// <summary>Gives back what the user has not seen of partitions that are not read any more.</summary>
    public void Release(Func<HeldRecord, bool> isMeant)
    {
        lock (gate)
        {
            for (var left = ready.Count; left > 0; left--)
            {
                var record = ready.Dequeue();
                if (!isMeant(record))
                {
                    ready.Enqueue(record);
                }
                else if (IsHeld(record))
                {
                    Say(record, AcknowledgeType.Release);
                }
            }
        }
    }

    public bool HasUnsaid(NodeSession session)
    {
        lock (gate)
        {
            return unsaid.Exists(said => said.Session == session);
        }
    }

    /// <summary>Takes what is to be said over a session, at most one statement of each offset.</summary>
    public List<Statement> TakeUnsaid(NodeSession session)
    {
        lock (gate)
        {
            var offsets = new HashSet<(TopicIdPartition, long)>();
            List<Statement> taken = [];
            unsaid.RemoveAll(said =>
            {
                var isTaken = said.Session == session && offsets.Add((said.Statement.Partition, said.Statement.Offset));
                if (isTaken)
                {
                    taken.Add(said.Statement);
                }

                return isTaken;
            });
            return taken;
        }
    }

    /// <summary>The broker could not store it now, and the member still has the record: says it again.</summary>
    public void SayAgain(NodeSession session, Statement statement)
    {
        lock (gate)
        {
            unsaid.Add((session, statement));
        }
    }

    public void Complete(Statement statement, ErrorCode error)
    {
        lock (gate)
        {
            unanswered.Remove(statement);
            implicitError ??= error != ErrorCode.None && statement.Record is { IsAcceptedImplicitly: true } ? error : null;
        }

        statement.Complete(error);
    }

    /// <summary>A session is over, and with it this member has lost all that came over it.</summary>
    /// <param name="error">For who waits for an answer.</param>
    public void Lose(NodeSession session, ErrorCode error)
    {
        List<Statement> lost;
        lock (gate)
        {
            lost = [.. unsaid.Where(said => said.Session == session).Select(static said => said.Statement)];
            unsaid.RemoveAll(said => said.Session == session);
            foreach (var record in held.Values.Where(record => record.Session == session).ToList())
            {
                held.Remove(KeyOf(record));
            }
        }

        lost.ForEach(statement => Complete(statement, error));
    }

    private static (TopicPartition Partition, long Offset) KeyOf(HeldRecord record) => (record.Record.Partition, record.Record.Offset);

    private bool IsHeld(HeldRecord record) => held.TryGetValue(KeyOf(record), out var current) && ReferenceEquals(current, record);

    private Task<ErrorCode> Say(HeldRecord record, AcknowledgeType type)
    {
        var statement = new Statement(record.Partition, record.Record.Offset, type) { Record = record };
        if (type != AcknowledgeType.Renew)
        {
            held.Remove(KeyOf(record));
            record.IsAcknowledged = true;
        }

        return Say(record.Session, statement);
    }

    private Task<ErrorCode> Say(NodeSession session, Statement statement)
    {
        unsaid.Add((session, statement));
        unanswered.Add(statement);
        return statement.Answer;
    }

    /// <summary>Who never says what became of a record has lost it long ago.</summary>
    private void ForgetLate()
    {
        var longAgo = Environment.TickCount64 - LateMs;
        foreach (var record in held.Values.Where(record => record.LockedUntil < longAgo).ToList())
        {
            held.Remove(KeyOf(record));
        }
    }
}
