namespace ActorBroker.Connect;

/// <summary>How prominent a setting is in forms.</summary>
public enum SettingImportance
{
    /// <summary>Rarely changed.</summary>
    Low,

    /// <summary>Sometimes changed.</summary>
    Medium,

    /// <summary>Usually set. Required settings always are.</summary>
    High,
}

/// <summary>
/// Binds a property to a setting. The property's initial value is the default, and a <c>required</c> property has none.
/// </summary>
/// <remarks>
/// The type is a string, bool, short, int, long, double, <see cref="TimeSpan"/> (in milliseconds), an enum (<c>RecordKey</c>
/// is <c>record_key</c>, in any case) or an <c>IReadOnlyList&lt;string&gt;</c> (separated by commas), and may be nullable. An
/// <c>IReadOnlyDictionary&lt;string, string&gt;</c> takes all other settings that start with the name, without that prefix.
/// </remarks>
/// <param name="name">The setting's name, such as <c>batch.size</c>.</param>
/// <param name="description">What it does, for the console and the REST API.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class SettingAttribute(string name, string description) : Attribute
{
    /// <summary>The setting's name.</summary>
    public string Name { get; } = name;

    /// <summary>What the setting does.</summary>
    public string Description { get; } = description;

    /// <summary>Whether the value is masked in responses, logs and the console.</summary>
    public bool Secret { get; init; }

    /// <summary>The smallest number allowed.</summary>
    public long Min { get; init; } = long.MinValue;

    /// <summary>The largest number allowed.</summary>
    public long Max { get; init; } = long.MaxValue;

    /// <summary>The values allowed, for a list in each item. They match in any case, and are bound as spelled here.</summary>
    public string[] OneOf { get; init; } = [];

    /// <summary>Other names of the setting.</summary>
    public string[] Aliases { get; init; } = [];

    /// <summary>The heading under which forms show the setting.</summary>
    public string? Group { get; init; }

    /// <summary>How prominent the setting is. The default is medium.</summary>
    public SettingImportance Importance { get; init; } = SettingImportance.Medium;

    internal SettingAttribute WithPrefix(string prefix) => new(prefix + Name, Description)
    {
        Secret = Secret,
        Min = Min,
        Max = Max,
        OneOf = OneOf,
        Aliases = Array.ConvertAll(Aliases, alias => prefix + alias),
        Group = Group,
        Importance = Importance,
    };
}

/// <summary>On an options class, accepts a setting of the Java plug-in only with the values that describe what this one does.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
internal sealed class FixedSettingAttribute(string name, params string[] values) : Attribute
{
    public string Name { get; } = name;

    /// <summary>With none, the setting is always refused.</summary>
    public string[] Values { get; } = values;

    /// <summary>What to do instead, for the error message.</summary>
    public string? Advice { get; init; }
}
