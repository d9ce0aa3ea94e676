using ActorBroker.Client;

namespace ActorBroker.Cli.Declarations;

/// <summary>Plans the changes to quotas, and has the controller validate each of them.</summary>
internal sealed class QuotaPlanner(DeclarationTarget target, ApplyPlan plan, CancellationToken cancellation)
{
    public static async Task<List<DeclaredQuota>> ListAsync(KafkaAdmin admin, CancellationToken cancellation) =>
    [
        .. (await admin.Quotas.DescribeAsync([], cancellation: cancellation))
            .Select(static one => new DeclaredQuota(0, one.Subjects, one.Values)).OrderBy(static one => one.Title, StringComparer.Ordinal),
    ];

    public async Task PlanAsync(List<DeclaredQuota> quotas)
    {
        var existing = await ListAsync(target.Admin, cancellation);
        var byEntity = existing.ToLookup(static quota => quota.Title);
        foreach (var quota in quotas)
        {
            var current = byEntity[quota.Title].FirstOrDefault();
            var changes = quota.Values.Where(one => current?.Values.GetValueOrDefault(one.Key) != one.Value)
                .Select(static one => new QuotaChange(one.Key, one.Value));
            var action = current is null ? PlannedAction.Create : PlannedAction.Update;
            await plan.TryAsync(quota.Line, $"quota {quota.Title}", () => AddAsync(action, quota, current, [.. changes]));
        }

        var declared = quotas.ToDictionary(static quota => quota.Title, static quota => quota.Values.Keys);
        foreach (var quota in plan.Prunes ? existing : [])
        {
            var undeclared = quota.Values.Keys.Except(declared.GetValueOrDefault(quota.Title) ?? []);
            await AddAsync(PlannedAction.Delete, quota, quota, [.. undeclared.Select(static key => new QuotaChange(key, null))]);
        }
    }

    private async Task AddAsync(PlannedAction action, DeclaredQuota quota, DeclaredQuota? current, List<QuotaChange> changes)
    {
        if (changes is [])
        {
            return;
        }

        await target.Admin.Quotas.AlterAsync(quota.Subjects, changes, validateOnly: true, cancellation);
        plan.Add(new(action, "quota", quota.Title, token => target.Admin.Quotas.AlterAsync(quota.Subjects, changes, false, token))
        {
            Fields = changes.ConvertAll(change => new PlannedField(
                change.Key,
                current?.Values.TryGetValue(change.Key, out var old) == true ? DeclaredQuota.Format(old) : null,
                change.Value is { } value ? DeclaredQuota.Format(value) : null)),
        });
    }
}
