using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Manages quotas for users, client ids and IP addresses; see <see cref="KafkaAdmin.Quotas"/>.</summary>
public sealed class QuotaAdmin
{
    private readonly ClusterClient cluster;

    internal QuotaAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>
    /// Returns the quotas of the entities that match all given subjects. An empty list matches every entity.
    /// </summary>
    /// <param name="strict">Whether to exclude entities that have additional subjects.</param>
    public async Task<IReadOnlyList<QuotaDescription>> DescribeAsync(IReadOnlyList<QuotaSubject> subjects, bool strict = false, CancellationToken cancellation = default)
    {
        const sbyte Exact = 0;
        const sbyte Default = 1;
        var request = new DescribeClientQuotasRequest
        {
            Components = [.. subjects.Select(static subject => new DescribeClientQuotasRequest.ComponentData
            {
                EntityType = subject.Type,
                MatchType = subject.Name is null ? Default : Exact,
                Match = subject.Name,
            })],
            Strict = strict,
        };
        var response = await cluster.AtAnyAsync<DescribeClientQuotasResponse>(request, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return
        [
            .. (response.Entries ?? []).Select(static entry => new QuotaDescription(
                [.. entry.Entity.Select(static subject => new QuotaSubject(subject.EntityType, subject.EntityName))], entry.Values.ToDictionary(static value => value.Key, static value => value.Value))),
        ];
    }

    /// <summary>Changes the quotas of one entity atomically.</summary>
    /// <exception cref="KafkaException">The cluster rejected the change.</exception>
    public async Task AlterAsync(IReadOnlyList<QuotaSubject> subjects, IReadOnlyList<QuotaChange> changes, bool validateOnly = false, CancellationToken cancellation = default)
    {
        var request = new AlterClientQuotasRequest
        {
            Entries =
            [
                new AlterClientQuotasRequest.EntryData
                {
                    Entity = [.. subjects.Select(static subject => new AlterClientQuotasRequest.EntityData { EntityType = subject.Type, EntityName = subject.Name })],
                    Ops = [.. changes.Select(static change => new AlterClientQuotasRequest.OpData { Key = change.Key, Value = change.Value ?? 0, Remove = change.Value is null })],
                },
            ],
            ValidateOnly = validateOnly,
        };
        var response = await cluster.AtControllerAsync<AlterClientQuotasResponse>(_ => request, static response => response.Entries.Select(static entry => entry.ErrorCode), cancellation).ConfigureAwait(false);
        foreach (var entry in response.Entries)
        {
            KafkaException.ThrowIf(entry.ErrorCode, entry.ErrorMessage);
        }
    }
}
