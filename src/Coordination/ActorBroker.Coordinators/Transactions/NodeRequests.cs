using ActorBroker.Coordination;
using ActorBroker.Model;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>What other nodes are asked: a few requests to each at a time, and what comes meanwhile goes along with the next one, in its order.</summary>
/// <param name="atOnce">Requests that may be on their way to a node.</param>
/// <param name="sizeOf">Of an item, in partitions.</param>
/// <param name="isWanted">Whether an item is still to be asked for when its turn comes.</param>
internal sealed class NodeRequests<TItem>(int atOnce, Func<TItem, int> sizeOf, Func<TItem, bool> isWanted)
{
    /// <summary>Partitions in one request, so that it stays a small message; a larger item goes alone.</summary>
    public const int MaxPartitions = 500;

    private readonly Dictionary<NodeId, Queue<TItem>> waiting = [];
    private readonly Dictionary<RequestToken, RequestToNode<TItem>> underWay = [];

    public bool IsIdle => underWay.Count == 0;

    public void Add(NodeId node, TItem item)
    {
        if (!waiting.TryGetValue(node, out var items))
        {
            waiting.Add(node, items = new Queue<TItem>());
        }

        items.Enqueue(item);
    }

    /// <summary>The next request to a node; null while as many as may be are under way, and when there is nothing to ask.</summary>
    /// <param name="registration">That of the node: a later one does not answer.</param>
    /// <param name="startedAt">The time now, as <see cref="TimeProvider.GetTimestamp"/> has it.</param>
    public RequestToNode<TItem>? Begin(NodeId node, BrokerEpoch registration, long startedAt)
    {
        if (!waiting.TryGetValue(node, out var items) || underWay.Values.Count(request => request.Node == node) >= atOnce)
        {
            return null;
        }

        var (batch, size) = (new List<TItem>(), 0);
        while (items.TryPeek(out var next) && (batch.Count == 0 || size + sizeOf(next) <= MaxPartitions))
        {
            items.Dequeue();
            if (isWanted(next))
            {
                batch.Add(next);
                size += sizeOf(next);
            }
        }

        if (items.Count == 0)
        {
            waiting.Remove(node);
        }

        if (batch.Count == 0)
        {
            return null;
        }

        var request = new RequestToNode<TItem>(CoordinatorCall.NextToken(), node, registration, startedAt, batch);
        underWay.Add(request.Token, request);
        return request;
    }

    /// <summary>The request that this is the answer to; null when it was given up before.</summary>
    public RequestToNode<TItem>? End(RequestToken token) => underWay.Remove(token, out var request) ? request : null;

    /// <summary>Gives up the requests of which nobody may expect an answer any more.</summary>
    public IReadOnlyList<RequestToNode<TItem>> EndAll(Func<RequestToNode<TItem>, bool> isLost)
    {
        var lost = underWay.Values.Where(isLost).ToList();
        lost.ForEach(request => underWay.Remove(request.Token));
        return lost;
    }

    /// <summary>Everything that was not answered, whether it was asked or not.</summary>
    public IReadOnlyList<TItem> TakeAll()
    {
        List<TItem> all = [.. underWay.Values.SelectMany(static request => request.Items), .. waiting.Values.SelectMany(static items => items)];
        underWay.Clear();
        waiting.Clear();
        return all;
    }
}

/// <summary>One request on its way.</summary>
internal sealed record RequestToNode<TItem>(RequestToken Token, NodeId Node, BrokerEpoch Registration, long StartedAt, IReadOnlyList<TItem> Items);
