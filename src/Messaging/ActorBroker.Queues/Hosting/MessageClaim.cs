using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hosting;

/// <summary>What a client reports about one delivery: that a holder has it, or how it was settled.</summary>
internal readonly record struct MessageClaim(ClientClaim Client, ClaimedMessage Message, Guid? Holder, SettlementClaim? Settled)
{
    /// <summary>Gets whether the client has given the message back, so that another delivery may have followed.</summary>
    public bool IsReturn => Settled?.Settlement is Settlement.Requeue or Settlement.Restore;

    /// <summary>Returns the claim about the last delivery of each message, by offset.</summary>
    public static Dictionary<long, MessageClaim> Merge(List<ClientClaim> claims)
    {
        Dictionary<long, MessageClaim> merged = [];
        foreach (var claim in claims.SelectMany(Of).OrderBy(static one => (one.IsReturn, -one.Message.Returns)))
        {
            var isFirst = merged.TryAdd(claim.Message.Offset, claim);
            if (!isFirst && merged[claim.Message.Offset].Client != claim.Client)
            {
                claim.Deny();
            }
        }

        return merged;
    }

    public static IEnumerable<long> ReturnsOf(ClientClaim client) =>
        Of(client).Where(static claim => claim.IsReturn).Select(static claim => claim.Message.Offset);

    /// <summary>Notifies the client that the queue has taken the message back.</summary>
    public void Deny()
    {
        if (!IsReturn)
        {
            Client.Result.Lost.Add(Message.Offset);
        }
    }

    private static IEnumerable<MessageClaim> Of(ClientClaim client) =>
        client.Request.Holders.SelectMany(holder => holder.Held.Select(message => new MessageClaim(client, message, holder.Holder, null)))
            .Concat(client.Request.Settlements.SelectMany(
                settled => settled.Messages.Select(message => new MessageClaim(client, message, null, settled))))
            .Where(claim => !client.Result.Lost.Contains(claim.Message.Offset));
}
