namespace ActorBroker.Connect;

/// <summary>Names a plug-in in configurations. Without it, the name is the full name of the class.</summary>
/// <param name="name">The full name, such as that of the Java class which the plug-in replaces.</param>
/// <param name="aliases">Other full names.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class PluginAttribute(string name, params string[] aliases) : Attribute
{
    /// <summary>The name in <c>connector.class</c>, a transform's <c>type</c> or <c>value.converter</c>.</summary>
    public string Name { get; } = name;

    /// <summary>Other names that select this plug-in.</summary>
    public IReadOnlyList<string> Aliases { get; } = aliases;
}
