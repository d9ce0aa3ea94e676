using ActorBroker.Http;
using ActorBroker.Model.Access;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Consumers;

/// <summary>Identifies an instance. Other principals cannot see it, nor can its creator with other groups.</summary>
internal readonly record struct InstanceKey(string Principal, PrincipalGroups Memberships, string Group, string Name);

/// <summary>Finds consumer instances in the cluster.</summary>
/// <remarks>
/// An instance stays on the node that created it. Another node forwards a request to each live node until one has the
/// instance, and tries that node first next time. Hashing the name instead would lose instances whenever a node joins.
/// </remarks>
internal sealed class InstanceDirectory(RestNode node)
{
    /// <summary>Misdirected Request. The response has no body, so the forwarding node can still replace it.</summary>
    public const int NotHere = 421;

    private readonly int[] hints = new int[4096];

    public IdleTable<InstanceKey, ConsumerInstance> Local { get; } = new(node);

    /// <summary>Relays the response of the node that has the instance.</summary>
    /// <returns>Whether a node had it, and otherwise the error of a node that was unreachable.</returns>
    public async Task<(bool IsFound, ServiceException? Unreachable)> ForwardAsync(ServiceRequest request, InstanceKey key, byte[] body)
    {
        var response = request.Http.Response;
        var slot = (uint)key.GetHashCode() % hints.Length;
        ServiceException? unreachable = null;
        foreach (var id in node.Context.LiveBrokers.Where(id => id != node.Context.NodeId).OrderBy(id => id != hints[slot]))
        {
            try
            {
                await request.ForwardAsync(id, body).ConfigureAwait(false);
                if (response.StatusCode != NotHere)
                {
                    hints[slot] = id;
                    return (true, null);
                }
            }
            catch (ServiceException problem) when (!response.HasStarted)
            {
                unreachable = problem;
            }

            (response.StatusCode, response.ContentLength) = (200, null);
        }

        return (false, unreachable);
    }
}
