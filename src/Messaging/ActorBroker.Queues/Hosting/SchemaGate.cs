using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>
/// Applies schema validation and max_stored_bytes to every message that enters a queue, stream or entity. Requests keep their order.
/// It runs in the queue's mailbox.
/// </summary>
/// <param name="accept">Gets each request, without its invalid messages.</param>
internal sealed class SchemaGate(
    HostServices services, QueueMailbox mailbox, QueueDefinition queue, Action<HostChannel, PeerMessage> accept)
{
    private const int TimeoutMs = 10_000;

    /// <summary>The request that is being validated, and those behind it. The publishers' flow control bounds them.</summary>
    private readonly Queue<(HostChannel Channel, PeerMessage Request)> waiting = [];

    /// <summary>Null for a transient queue, and for delayed messages, which their destination validates.</summary>
    private readonly string? topic = queue.Kind.IsInternal ? null : queue.Topic;

    private IRecordValidation Validation => (IRecordValidation)services.Context.Node.Gateway!;

    private IUserGateway? Users => services.Context.Node.Gateway as IUserGateway;

    public void Receive(HostChannel channel, PeerMessage request)
    {
        if (FindAccount(request)?.Rejection is { } rejection)
        {
            // Like invalid messages, dead letters and delayed messages wait at their source.
            int[] all = [.. Enumerable.Range(0, request.Messages.Count)];
            channel.Reply(request, request is PublishMessages
                ? new() { Overflowed = all, Invalid = all.ToDictionary(static index => index, _ => rejection) }
                : PeerReply.Failed(QueueError.Full, rejection));
            return;
        }

        waiting.Enqueue((channel, request));
        if (waiting.Count == 1)
        {
            Advance();
        }
    }

    /// <summary>A repeated publish may be stored already, and a transaction with settlements frees space.</summary>
    private StorageAccount? FindAccount(PeerMessage request) => request switch
    {
        PublishMessages { Since: null, Publisher: { } principal } => Users?.StorageOfUser(principal),
        PublishMessages { Since: null } or SendToEntity { IsCounted: false } or ChangeEntity { Messages.Count: > 0, Settlements: [] }
            when topic is not null => Users?.StorageOfTopic(topic),
        _ => null,
    };

    private void Advance()
    {
        while (waiting.TryPeek(out var next))
        {
            if (next.Request is PublishMessages or SendToEntity && !next.Channel.IsEnded
                && topic is not null && Validation.Validates(topic))
            {
                Task.Run(() => ValidateAsync(next.Request)).ContinueWith(done => mailbox.Post(() => Resume(done)), TaskScheduler.Default);
                return;
            }

            waiting.Dequeue();
            accept(next.Channel, next.Request);
        }
    }

    private async Task<Dictionary<int, string>> ValidateAsync(PeerMessage request)
    {
        // A note can hide the body until the message is due.
        var batch = MessageEncoder.ToBatch([.. request.Messages.Select(static message => message with { Note = null })], services.NowMs);
        using var timeout = services.Context.Time.Timeout(TimeoutMs, services.Context.Stopping);
        var invalid = await Validation.FindInvalidAsync(topic!, batch, timeout.Token).ConfigureAwait(false);
        return invalid.ToDictionary(
            static one => one.Key, one => $"the message failed the schema validation of topic {topic}: {one.Value.TrimEnd('.')}");
    }

    private void Resume(Task<Dictionary<int, string>> validation)
    {
        var (channel, request) = waiting.Dequeue();
        if (validation.IsCompletedSuccessfully)
        {
            Admit(channel, request, validation.Result);
        }
        else
        {
            var reason = validation.Exception?.GetBaseException().Message ?? "Validation timed out.";
            channel.Reply(request, PeerReply.Failed(QueueError.Unavailable, $"failed to validate the schemas for topic {topic}. {reason}"));
        }

        Advance();
    }

    private void Admit(HostChannel channel, PeerMessage request, Dictionary<int, string> invalid)
    {
        if (invalid.Count == 0)
        {
            accept(channel, request);
        }
        else if (request is SendToEntity { IsTransfer: false })
        {
            // Service Bus stores a client's batch whole or not at all.
            channel.Reply(request, PeerReply.Failed(QueueError.NotAllowed, invalid.Values.First()));
        }
        else if (invalid.Count == request.Messages.Count)
        {
            channel.Reply(request, new() { Overflowed = [.. invalid.Keys.Order()], Invalid = invalid });
        }
        else
        {
            var valid = Enumerable.Range(0, request.Messages.Count).Where(index => !invalid.ContainsKey(index)).ToArray();
            channel.AmendReply(request, reply => reply.Error is not null ? reply : reply with
            {
                Overflowed = [.. (reply.Overflowed ?? []).Select(index => valid[index]).Concat(invalid.Keys).Order()],
                Invalid = invalid,
            });
            accept(channel, request with { Messages = Array.ConvertAll(valid, index => request.Messages[index]) });
        }
    }
}
