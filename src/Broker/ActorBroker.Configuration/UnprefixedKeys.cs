using ActorBroker.Hocon;

namespace ActorBroker.Configuration;

/// <summary>Reports the HOCON keys outside <c>actorbroker</c> and <c>akka</c> that no substitution refers to.</summary>
internal sealed class UnprefixedKeys(ParsedHocon document, List<string> problems, List<string> warnings)
{
    private readonly HashSet<string> variables =
    [
        .. document.Substitutions.Where(static one => !one.IsPrevious)
            .SelectMany(static one => new[] { string.Join('.', one.Elements), string.Join('.', one.Prefix.Concat(one.Elements)) }),
    ];

    public void Check()
    {
        foreach (var (name, value) in document.Fields.Items.Where(static item => item.Key is not (SettingKey.Root or AkkaSection.Name)))
        {
            if (NearestName.Find(name.ToLowerInvariant(), [SettingKey.Root]) is not null)
            {
                problems.Add($"{SettingsReader.Place(value)}unknown key '{name}'; did you mean '{SettingKey.Root}'?");
            }
            else
            {
                Check(name, value);
            }
        }
    }

    private void Check(string path, HoconValue value)
    {
        if (variables.Contains(path))
        {
            return;
        }

        if (value.Object is { } fields)
        {
            foreach (var (name, child) in fields.Items)
            {
                Check($"{path}.{name}", child);
            }

            return;
        }

        var start = $"{SettingsReader.Place(value)}{path}: ";
        var key = SettingsDocument.WithoutRoot(path);
        if (key != path)
        {
            problems.Add($"{start}a key in quotes is not a path. Remove the quotes.");
        }
        else if (path.StartsWith($"{AkkaSection.Name}.", StringComparison.Ordinal))
        {
            warnings.Add($"{start}ignored, because a key in quotes is not a path. Remove the quotes.");
        }
        else if (ListenerKeys.Find(key) is null && KafkaProperties.Find(key) is { } ours)
        {
            problems.Add($"{start}this is a Kafka property. Pass the file with --properties, or write {ours.FullName}.");
        }
        else if (ListenerKeys.Find(key) is not null || UnusedProperties.IsSecurity(key))
        {
            problems.Add($"{start}the prefix is missing. Write {SettingKey.Root}.{key}, or move it into {SettingKey.Root} {{ }}.");
        }
        else
        {
            warnings.Add($"{start}ignored, because it is outside {SettingKey.Root} {{ }} and no substitution refers to it.");
        }
    }
}
