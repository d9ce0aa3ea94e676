namespace ActorBroker.Model.Options;

/// <summary>The type of a setting in HOCON. A duration is read as milliseconds, and a size as bytes.</summary>
internal enum SettingKind
{
    Inferred,
    Integer,
    Boolean,
    Duration,
    Size,
    Text,
    List,
    Topic,
}

/// <summary>
/// Declares a node setting. The property's summary is its description and the initializer its default. The build generates the key table,
/// the binding and reference.conf from these attributes; nothing reads them at run time. See docs/internals/settings.md.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
internal class NodeSettingAttribute(string key) : Attribute
{
    /// <summary>Gets the key, relative to the record's section.</summary>
    public string Key => key;

    /// <summary>Gets the type. By default, it follows from the property: a number named *Ms is a duration, and *Bytes* a size.</summary>
    public SettingKind Kind { get; init; }

    public long Min { get; init; }

    /// <summary>Gets the largest valid number. The property's type also limits it.</summary>
    public long Max { get; init; } = long.MaxValue;

    /// <summary>Gets the equivalent Kafka properties, separated by commas and in order of precedence.</summary>
    public string? Kafka { get; init; }

    /// <summary>Gets a remark on how Kafka differs. A note that names the Kafka property replaces that name in reference.conf.</summary>
    public string? Note { get; init; }

    /// <summary>Gets the default as HOCON, if the property holds it in another form.</summary>
    public string? Default { get; init; }

    /// <summary>Gets the separator of a list that is written as one string.</summary>
    public char Separator { get; init; } = ',';

    public bool IsSecret { get; init; }

    /// <summary>Gets whether the value is a path, which is made absolute.</summary>
    public bool IsPath { get; init; }

    /// <summary>Gets whether a binder parses the value instead of the generated code.</summary>
    public bool IsCustom { get; init; }
}

/// <summary>Declares a setting that has no property of its own. A binder computes the annotated property from it.</summary>
[AttributeUsage(AttributeTargets.Property, AllowMultiple = true)]
internal sealed class NodeSettingPartAttribute(string key, string description) : NodeSettingAttribute(key)
{
    public string Description => description;
}

/// <summary>Declares a section, whose settings are the properties of an options record. The record's summary describes it.</summary>
[AttributeUsage(AttributeTargets.Property, AllowMultiple = true)]
internal sealed class NodeSectionAttribute(string key) : Attribute
{
    public string Key => key;

    /// <summary>Gets the record if it is not the property's type. A binder then reads the section.</summary>
    public Type? Type { get; init; }

    /// <summary>Gets the description of a section without a record, which only groups keys that contain a dot.</summary>
    public string? Description { get; init; }

    /// <summary>Gets the replacement for <c>{prefix}</c> in the Kafka names of settings that several sections inherit.</summary>
    public string? KafkaPrefix { get; init; }
}
