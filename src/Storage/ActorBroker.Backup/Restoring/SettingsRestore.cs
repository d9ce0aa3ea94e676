using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Backup.Restoring;

/// <summary>
/// Restores quotas and dynamic settings. A value that the target already has stays, and a value that it rejects is named, so that
/// neither keeps the records from coming back.
/// </summary>
internal sealed class SettingsRestore(
    BatchClient client, RestoreReport report, IReadOnlyList<SavedSettings> settings, IReadOnlyList<QuotaDescription> quotas)
{
    /// <param name="ownTopic">A topic of the target that is not part of the restore; null if there is none.</param>
    public async Task WriteAsync(int brokers, string? ownTopic, bool validateOnly, CancellationToken cancellation)
    {
        foreach (var saved in settings)
        {
            var obstacle = await TryAsync(() => WriteAsync(saved, brokers, ownTopic, validateOnly, cancellation));
            report.Settings += obstacle is null ? 1 : 0;
            OmitIf(obstacle, $"The settings of {saved}");
        }

        IReadOnlyList<QuotaDescription>? existing = null;
        foreach (var quota in quotas)
        {
            var name = string.Join(", ", quota.Subjects.Select(static subject => $"{subject.Type} {subject.Name ?? "(default)"}"));
            var obstacle = await TryAsync(async () =>
            {
                existing ??= await client.Admin.Quotas.DescribeAsync([], false, cancellation);
                var current = existing.FirstOrDefault(one => one.Subjects.ToHashSet().SetEquals(quota.Subjects))?.Values;
                var changes = NewValues($"The quota of {name}", quota.Values, current)
                    .ConvertAll(static one => new QuotaChange(one.Key, one.Value));
                await (changes.Count > 0
                    ? client.Admin.Quotas.AlterAsync(quota.Subjects, changes, validateOnly, cancellation)
                    : Task.CompletedTask);
            });
            report.Quotas += obstacle is null ? 1 : 0;
            OmitIf(obstacle, $"The quotas of {name}");
        }
    }

    private static async Task<string?> TryAsync(Func<Task> write)
    {
        try
        {
            await write();
            return null;
        }
        catch (KafkaException error) when (!error.IsRetriable)
        {
            return error.Message;
        }
    }

    private void OmitIf(string? obstacle, string what)
    {
        if (obstacle is not null)
        {
            report.Omit($"{what} are not restored: {obstacle}");
        }
    }

    private async Task WriteAsync(SavedSettings saved, int brokers, string? ownTopic, bool validateOnly, CancellationToken cancellation)
    {
        var described = (await client.Admin.DescribeConfigsAsync([saved.Resource], cancellation: cancellation))[0];
        KafkaException.ThrowIf(described.Error, described.Message);
        var current = SavedSettings.OverridesOf(described).ToDictionary(static entry => entry.Name, static entry => entry.Value ?? "");
        var values = NewValues($"The setting of {saved}", saved.Values, current);
        foreach (var value in saved.Type == ConfigResourceType.Broker ? values.ToList() : [])
        {
            // A shorter default retention would delete the target's own records.
            var obstacle = ownTopic is not null ? $"the cluster has other topics, such as {ownTopic}"
                : value.Key.EndsWith(".throttled.rate", StringComparison.Ordinal) ? "it belongs to a reassignment"
                : value.Key == "min.insync.replicas" && int.Parse(value.Value, CultureInfo.InvariantCulture) > brokers
                    ? "the cluster has too few brokers"
                : null;
            if (obstacle is not null)
            {
                values.Remove(value);
                report.Omit($"The setting {value.Key}={value.Value} of all brokers is not restored, because {obstacle}.");
            }
        }

        if (values.Count > 0)
        {
            var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
            {
                [saved.Resource] = values.ConvertAll(static value => new ConfigChange(value.Key, ConfigOperation.Set, value.Value)),
            };
            var result = (await client.Admin.AlterConfigsAsync(changes, validateOnly, cancellation))[0];
            KafkaException.ThrowIf(result.Error, result.Message);
        }
    }

    private List<KeyValuePair<string, T>> NewValues<T>(
        string what, IReadOnlyDictionary<string, T> saved, IReadOnlyDictionary<string, T>? current)
    {
        var values = new List<KeyValuePair<string, T>>();
        foreach (var value in saved)
        {
            if (current is null || !current.TryGetValue(value.Key, out var kept))
            {
                values.Add(value);
            }
            else if (!EqualityComparer<T>.Default.Equals(kept, value.Value))
            {
                report.Omit($"{what} {value.Key} stays at {kept}. The backup has {value.Value}.");
            }
        }

        return values;
    }
}
