namespace ActorBroker.Client;

/// <summary>
/// Tracks the records that wait for metadata or buffer space, so that a flush includes them and later records of their
/// topic do not overtake them. Thread-safe.
/// </summary>
internal sealed class PendingRecords
{
    private readonly Dictionary<string, Ticket> lastByTopic = [];
    private readonly Lock gate = new();
    private volatile bool isEmpty = true;

    public bool Contains(string topic)
    {
        if (isEmpty)
        {
            return false;
        }

        lock (gate)
        {
            return lastByTopic.ContainsKey(topic);
        }
    }

    /// <summary>Adds a record behind the pending records of its topic.</summary>
    public Ticket Add(string topic)
    {
        lock (gate)
        {
            isEmpty = false;
            return lastByTopic[topic] = new Ticket(topic, lastByTopic.GetValueOrDefault(topic)?.Removed.Task ?? Task.CompletedTask);
        }
    }

    /// <summary>Removes a record that was appended or has failed. Its successor still waits for its predecessors.</summary>
    public async Task RemoveAsync(Ticket ticket)
    {
        await ticket.Predecessors.ConfigureAwait(false);
        lock (gate)
        {
            if (lastByTopic[ticket.Topic] == ticket)
            {
                lastByTopic.Remove(ticket.Topic);
                isEmpty = lastByTopic.Count == 0;
            }
        }

        ticket.Removed.SetResult();
    }

    /// <summary>Completes when all records that are pending now have been removed.</summary>
    public Task WhenRemovedAsync()
    {
        lock (gate)
        {
            return Task.WhenAll(lastByTopic.Values.Select(static ticket => ticket.Removed.Task));
        }
    }

    /// <summary>A record's place in the order of its topic.</summary>
    internal sealed class Ticket(string topic, Task predecessors)
    {
        public string Topic => topic;

        public Task Predecessors => predecessors;

        public TaskCompletionSource Removed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
