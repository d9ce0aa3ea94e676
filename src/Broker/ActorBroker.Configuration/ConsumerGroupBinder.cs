using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The settings of consumer groups, below <c>groups.consumer</c>.</summary>
internal static class ConsumerGroupBinder
{
    private const string AssignorsKey = "groups.consumer.assignors";
    private const string MigrationKey = "groups.consumer.migration-policy";

    private static readonly string[] Assignors = ["uniform", "range"];

    public static ConsumerGroupOptions Bind(SettingsReader read) => HeartbeatGroupBinder.Bind<ConsumerGroupOptions>(read, "groups.consumer") with
    {
        MaxSize = read.Int("groups.consumer.max-size"),
        Assignors = ReadAssignors(read),
        MigrationPolicy = ReadMigration(read),
        RegexRefreshIntervalMs = read.Int("groups.consumer.regex-refresh-interval"),
    };

    private static IReadOnlyList<string> ReadAssignors(SettingsReader read)
    {
        var names = read.List(AssignorsKey);
        if (names.Count == 0 || names.Except(Assignors).Any())
        {
            read.Add(AssignorsKey, $"expected one or more of {string.Join(", ", Assignors)}.");
            return Assignors;
        }

        return names;
    }

    private static MigrationPolicy ReadMigration(SettingsReader read)
    {
        var text = read.OptionalText(MigrationKey);
        if (Enum.TryParse<MigrationPolicy>(text, ignoreCase: true, out var policy) && Enum.IsDefined(policy) && !char.IsAsciiDigit(text![0]))
        {
            return policy;
        }

        read.Add(MigrationKey, $"expected disabled, upgrade, downgrade or bidirectional, found \"{text}\".");
        return default;
    }
}
