namespace ActorBroker.Configuration;

/// <summary>Every key below <c>actorbroker</c>. The build generates the table from the attributes of the options records.</summary>
internal static partial class SettingKeys
{
    public const string TopicDefaults = "topics.defaults";

    public static IReadOnlyList<SettingKey> All { get; } = Declared();

    public static IReadOnlyDictionary<string, SettingKey> ByName { get; } = All.ToDictionary(static key => key.Name);
}
