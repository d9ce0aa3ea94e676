using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeClientQuotas, versions 0 and 1 (KIP-546): the quotas of the entities that all filters match, from the local image; without filters all. A strict request leaves out those that name more than the filters do.
/// Errors: INVALID_REQUEST, UNSUPPORTED_VERSION for a type of entity that there is not.
/// </summary>
public sealed class DescribeClientQuotasHandler(Broker broker) : ApiHandler<DescribeClientQuotasRequest>(DescribeClientQuotasRequest.MinVersion, DescribeClientQuotasRequest.MaxVersion)
{
    private enum MatchType : sbyte
    {
        Exact = 0,
        Default = 1,

        /// <summary>Whoever is named, or the default.</summary>
        Any = 2,
    }

    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.DescribeConfigs)];

    protected override void Handle(RequestContext context, DescribeClientQuotasRequest request)
    {
        var (error, message) = ProblemOf(request.Components);
        context.Complete(error != ErrorCode.None
            ? new DescribeClientQuotasResponse { ErrorCode = error, ErrorMessage = message, Entries = null }
            : new DescribeClientQuotasResponse
            {
                Entries = [.. broker.Cluster.Image.Quotas.Select(static quotas => (Parts: PartsOf(quotas.Key), Quotas: quotas.Value))
                    .Where(entry => (!request.Strict || entry.Parts.Count == request.Components.Count) && request.Components.TrueForAll(component => entry.Parts.Exists(part => Matches(component, part))))
                    .Select(static entry => new DescribeClientQuotasResponse.EntryData
                    {
                        Entity = entry.Parts,
                        Values = [.. entry.Quotas.Select(static quota => new DescribeClientQuotasResponse.ValueData { Key = quota.Key, Value = quota.Value })],
                    })],
            });
    }

    private static bool Matches(DescribeClientQuotasRequest.ComponentData component, DescribeClientQuotasResponse.EntityData part) =>
        part.EntityType == component.EntityType && ((MatchType)component.MatchType == MatchType.Any || part.EntityName == component.Match);

    private static List<DescribeClientQuotasResponse.EntityData> PartsOf(QuotaEntity entity)
    {
        var parts = new List<DescribeClientQuotasResponse.EntityData>();
        foreach (var (type, name) in new[] { (QuotaEntityPart.User, entity.User), (QuotaEntityPart.ClientId, entity.ClientId), (QuotaEntityPart.Ip, entity.Ip) })
        {
            if (name is not null)
            {
                parts.Add(new() { EntityType = type, EntityName = name == QuotaEntity.Default ? null : name });
            }
        }

        return parts;
    }

    private static (ErrorCode Error, string? Message) ProblemOf(List<DescribeClientQuotasRequest.ComponentData> components)
    {
        var types = new HashSet<string>();
        foreach (var component in components)
        {
            var type = component.EntityType;
            var problem = type.Length == 0 ? "Invalid empty entity type."
                : !types.Add(type) ? $"Entity type {type} cannot appear more than once in the filter."
                : type is not (QuotaEntityPart.User or QuotaEntityPart.ClientId or QuotaEntityPart.Ip) ? null
                : (MatchType)component.MatchType switch
                {
                    MatchType.Exact => component.Match is null ? "Request specified MATCH_TYPE_EXACT, but set match string to null." : "",
                    MatchType.Default => component.Match is null ? "" : "Request specified MATCH_TYPE_DEFAULT, but also specified a match string.",
                    MatchType.Any => component.Match is null ? "" : "Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.",
                    _ => $"Unknown match type {component.MatchType}",
                };
            if (problem is null)
            {
                return (ErrorCode.UnsupportedVersion, $"Unsupported entity type {type}");
            }

            if (problem.Length > 0)
            {
                return (ErrorCode.InvalidRequest, problem);
            }
        }

        return types.Contains(QuotaEntityPart.Ip) && types.Count > 1
            ? (ErrorCode.InvalidRequest, "Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component.")
            : (ErrorCode.None, null);
    }
}
