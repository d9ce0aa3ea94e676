namespace ActorBroker.Configuration;

/// <summary>Every key below <c>actorbroker</c>. The build generates the table from the attributes of the options records.</summary>
internal static partial class SettingKeys
{
    public const string TopicDefaults = "topics.defaults";

    /// <summary>The setting whose entries are keys of their own, such as <c>azure.keys.app</c>.</summary>
    public const string AzureKeys = "azure.keys";

    public static IReadOnlyList<SettingKey> All { get; } = Declared();

    public static IReadOnlyDictionary<string, SettingKey> ByName { get; } = All.ToDictionary(static key => key.Name);
}
