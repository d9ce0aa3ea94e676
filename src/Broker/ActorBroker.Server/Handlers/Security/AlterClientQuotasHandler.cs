using System.Net;
using System.Net.Sockets;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// AlterClientQuotas, versions 0 and 1 (KIP-546): sets and removes quotas of users, client ids, both together, and IP addresses, each entity for itself. Any node takes the request and passes it to the controller; it answers once it
/// enforces the change. Errors by entity: INVALID_REQUEST, POLICY_VIOLATION for too many at once, CLUSTER_AUTHORIZATION_FAILED; REQUEST_TIMED_OUT when the controller does not answer.
/// </summary>
public sealed class AlterClientQuotasHandler(Broker broker) : AsyncApiHandler<AlterClientQuotasRequest>(AlterClientQuotasRequest.MinVersion, AlterClientQuotasRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.AlterConfigs)];

    protected override IApiResponse Refuse(RequestContext context, AlterClientQuotasRequest request, ErrorCode error) => Answer(request, request.Entries.Select(_ => (error, (string?)null)));

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AlterClientQuotasRequest request)
    {
        var unknown = new Dictionary<AlterClientQuotasRequest.EntryData, string>();
        foreach (var entry in request.Entries)
        {
            if (entry.Entity.Find(static part => part.EntityType == QuotaEntityPart.Ip) is { EntityName: { Length: > 0 } host } && !await IsHostAsync(host).ConfigureAwait(false))
            {
                unknown.Add(entry, $"{host} is not a valid IP or resolvable host.");
            }
        }

        var command = new AlterQuotas([.. request.Entries.Where(entry => !unknown.ContainsKey(entry)).Select(ToAlteration)], request.ValidateOnly);
        var answer = await broker.AskController<AlterQuotasReply>(command).ConfigureAwait(false);
        if (answer.Reply is not { } reply)
        {
            return Answer(request, request.Entries.Select(_ => (answer.Error, answer.Message)));
        }

        var decided = new Queue<Verdict>(reply.Verdicts);
        return Answer(request, request.Entries.Select(entry => unknown.TryGetValue(entry, out var problem) ? (ErrorCode.InvalidRequest, problem)
            : decided.Dequeue() is var verdict ? (verdict.ToErrorCode(), verdict.Message)
            : default));
    }

    private static AlterClientQuotasResponse Answer(AlterClientQuotasRequest request, IEnumerable<(ErrorCode Error, string? Message)> results) => new()
    {
        Entries = [.. request.Entries.Zip(results, static (entry, result) => new AlterClientQuotasResponse.EntryData
        {
            ErrorCode = result.Error,
            ErrorMessage = result.Message,
            Entity = [.. entry.Entity.Select(static part => new AlterClientQuotasResponse.EntityData { EntityType = part.EntityType, EntityName = part.EntityName })],
        })],
    };

    private static QuotaAlteration ToAlteration(AlterClientQuotasRequest.EntryData entry) => new(
        [.. entry.Entity.Select(static part => new QuotaEntityPart(part.EntityType, part.EntityName))],
        [.. entry.Ops.Select(static edit => new QuotaEdit(edit.Key, edit.Remove ? null : edit.Value))]);

    private static async ValueTask<bool> IsHostAsync(string host)
    {
        if (IPAddress.TryParse(host, out _))
        {
            return true;
        }

        try
        {
            return (await Dns.GetHostAddressesAsync(host).ConfigureAwait(false)).Length > 0;
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException)
        {
            return false;
        }
    }
}
