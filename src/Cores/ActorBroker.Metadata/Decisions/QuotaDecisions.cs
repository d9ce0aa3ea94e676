using System.Collections.Immutable;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Quotas of clients that are set and removed (KIP-546).</summary>
internal static class QuotaDecisions
{
    /// <summary>Kafka's, so that a request stays one batch of the journal.</summary>
    private const int MaxChanges = 10_000;

    public static AlterQuotasReply Decide(Draft draft, AlterQuotas command)
    {
        var events = new List<ClientQuotaChanged>();
        var verdicts = ImmutableArray.CreateBuilder<Verdict>(command.Alterations.Length);
        var entities = command.Alterations.Select(static alteration => EntityOf(alteration.Entity)).ToList();
        var twice = entities.Where(static entity => entity.Verdict.IsOk).CountBy(static entity => entity.Entity).Where(static entity => entity.Value > 1).Select(static entity => entity.Key).ToHashSet();
        foreach (var (alteration, (entity, verdict)) in command.Alterations.Zip(entities))
        {
            verdicts.Add(!verdict.IsOk ? verdict
                : twice.Contains(entity) ? Invalid("Each client quota entity must appear at most once.")
                : TryAlter(draft.Image, entity, alteration.Edits, events));
        }

        if (events.Count > MaxChanges)
        {
            var excessive = new Verdict(MetadataError.PolicyViolation,
                $"Unable to perform excessively large batch operation: at most {MaxChanges} quotas can be changed per request.");
            return new AlterQuotasReply([.. command.Alterations.Select(_ => excessive)]);
        }

        if (!command.ValidateOnly && events.Exists(static change => change.Key == QuotaKey.ControllerMutationRate.Name))
        {
            // A bucket is a time, which is wrong for another rate: who waits for days by a mistake would go on to do so after it is mended.
            draft.Mutations = MutationBuckets.Full;
        }

        draft.AddRange(command.ValidateOnly ? [] : events);
        return new AlterQuotasReply(verdicts.DrainToImmutable());
    }

    private static (QuotaEntity Entity, Verdict Verdict) EntityOf(ImmutableArray<QuotaEntityPart> parts)
    {
        var entity = default(QuotaEntity);
        if (parts.IsEmpty)
        {
            return (entity, Invalid("Invalid empty client quota entity"));
        }

        foreach (var (type, name) in parts)
        {
            if (name == "")
            {
                return (entity, Invalid($"Empty {type} not supported"));
            }

            var given = name ?? QuotaEntity.Default;
            switch (type)
            {
                case QuotaEntityPart.User when entity.User is null:
                    entity = entity with { User = given };
                    break;
                case QuotaEntityPart.ClientId when entity.ClientId is null:
                    entity = entity with { ClientId = given };
                    break;
                case QuotaEntityPart.Ip when entity.Ip is null:
                    entity = entity with { Ip = given };
                    break;
                case QuotaEntityPart.User or QuotaEntityPart.ClientId or QuotaEntityPart.Ip:
                    return (entity, Invalid($"Invalid client quota entity, duplicate entity entry {type}"));
                default:
                    return (entity, Invalid($"Unhandled client quota entity type: {type}"));
            }
        }

        return (entity, entity is { Ip: not null } and not { User: null, ClientId: null } ? Invalid("Invalid quota entity combination, IP entity should not be used with User/ClientId") : Verdict.Ok);
    }

    private static Verdict TryAlter(ClusterImage image, QuotaEntity entity, ImmutableArray<QuotaEdit> edits, List<ClientQuotaChanged> events)
    {
        var before = image.QuotasOf(entity);
        var keys = entity.Ip is null ? QuotaKey.OfClients : QuotaKey.OfAddresses;
        var changes = new List<ClientQuotaChanged>();
        var asked = new HashSet<string>();
        foreach (var (name, limit) in edits)
        {
            if (!asked.Add(name))
            {
                return Invalid($"Duplicate quota key {name}");
            }

            if (limit is null)
            {
                if (before.ContainsKey(name))
                {
                    changes.Add(new ClientQuotaChanged(entity, name, null));
                }

                continue;
            }

            var problem = keys.FirstOrDefault(key => key.Name == name) is { } known ? known.ProblemOf(limit.Value)
                : ProblemOfLimit(image, entity, name, limit.Value);
            if (problem is not null)
            {
                return Invalid(problem);
            }

            if (!before.TryGetValue(name, out var old) || old != limit)
            {
                changes.Add(new ClientQuotaChanged(entity, name, limit));
            }
        }

        events.AddRange(changes);
        return Verdict.Ok;
    }

    private static string? ProblemOfLimit(ClusterImage image, QuotaEntity entity, string name, double limit) =>
        QuotaKey.Limits.FirstOrDefault(key => key.Name == name) is not { } known ? $"Invalid configuration key {name}"
        : entity is not { User: not null, ClientId: null } ? $"{name} can be set only for a user or the default user, without a client id."
        : image.LevelOf(Feature.ServicesVersion) < 1
            ? $"{name} needs services.version 1, because earlier releases do not enforce it. Raise the level with actorbroker features."
        : known.ProblemOf(limit);

    private static Verdict Invalid(string message) => new(MetadataError.InvalidRequest, message);
}
