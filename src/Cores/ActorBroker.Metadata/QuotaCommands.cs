using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>Who creates or deletes partitions, where a quota may limit that (KIP-599).</summary>
/// <param name="IsStrict">It understands that it is refused. Older clients are not, and wait afterwards.</param>
public sealed record MutatingClient(string User, string ClientId, bool IsStrict);

/// <summary>
/// Counts the partition of a durable queue before the queue is defined, or after its deletion. It needs services.version 1. The reply is a
/// <see cref="VerdictReply"/>.
/// </summary>
internal sealed record TakeMutation(MutatingClient Client) : ControllerCommand;

/// <summary>A part of what a quota is set for, as it was asked for: it may be wrong.</summary>
/// <param name="Name">Null for the default.</param>
public sealed record QuotaEntityPart(string Type, string? Name)
{
    public const string User = "user";
    public const string ClientId = "client-id";
    public const string Ip = "ip";
}

/// <param name="Limit">Null to remove the quota.</param>
public sealed record QuotaEdit(string Key, double? Limit);

/// <summary>Edits to the quotas of one entity: all are made or none.</summary>
public sealed record QuotaAlteration(ImmutableArray<QuotaEntityPart> Entity, ImmutableArray<QuotaEdit> Edits);

/// <summary>Set and remove quotas (KIP-546). Answered with <see cref="AlterQuotasReply"/>.</summary>
public sealed record AlterQuotas(ImmutableArray<QuotaAlteration> Alterations, bool ValidateOnly) : ControllerCommand;

/// <param name="Verdicts">In the order of the alterations.</param>
public sealed record AlterQuotasReply(ImmutableArray<Verdict> Verdicts) : ControllerReply;
