using System.Reflection;
using ActorBroker.Model.Options;

namespace ActorBroker.Settings.Generator;

/// <summary>A setting or a section.</summary>
/// <param name="Path">The key below <c>actorbroker</c>.</param>
internal abstract record Declaration(string Path, string Description)
{
    /// <summary>Gets the property that the generated code assigns; null if a binder does so.</summary>
    public PropertyInfo? Target { get; init; }
}

/// <param name="Record">The options record; null if the section only groups keys.</param>
internal sealed record DeclaredSection(string Path, string Description, Type? Record, IReadOnlyList<Declaration> Members)
    : Declaration(Path, Description)
{
    /// <summary>Returns everything below this section, depth first and in the order of declaration.</summary>
    public IEnumerable<Declaration> Descendants() =>
        Members.SelectMany(static member => member is DeclaredSection section ? section.Descendants().Prepend(section) : [member]);
}

/// <param name="Default">The default as HOCON.</param>
internal sealed record DeclaredSetting(string Path, string Description, string Default, NodeSettingAttribute Attribute)
    : Declaration(Path, Description)
{
    public required SettingKind Kind { get; init; }

    public required IReadOnlyList<KafkaProperty> Kafka { get; init; }

    public long Max { get; init; }

    public bool IsSecret { get; init; }
}

/// <param name="Factor">The multiplier that converts its value to milliseconds or bytes.</param>
internal sealed record KafkaProperty(string Name, long Factor);
