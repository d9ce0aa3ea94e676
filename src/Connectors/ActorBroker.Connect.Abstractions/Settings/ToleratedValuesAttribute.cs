namespace ActorBroker.Connect;

/// <summary>Accepts further values of a setting with a warning. The property keeps its default.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ToleratedValuesAttribute(string reason, params string[] values) : Attribute
{
    public string Reason { get; } = reason;

    public bool Contains(string value) => values.Contains(value.Trim(), StringComparer.OrdinalIgnoreCase);
}

/// <summary>Reasons that several plug-ins give for ignoring a setting.</summary>
internal static class IgnoreReasons
{
    public const string License = "This connector needs no license.";
    public const string Jvm = "It concerns only the Java implementation.";
    public const string Tuning = "It only tunes the Java implementation.";
}
