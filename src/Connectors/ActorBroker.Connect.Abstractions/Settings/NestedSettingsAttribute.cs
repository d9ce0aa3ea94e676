namespace ActorBroker.Connect;

/// <summary>
/// Adds the settings of another class, such as <see cref="TlsSettings"/> or <see cref="RetrySettings"/>, to an options class.
/// Initialize the property with a new instance, whose values are the defaults.
/// </summary>
/// <param name="prefix">What precedes the name of each setting, such as <c>ssl.</c>.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class NestedSettingsAttribute(string prefix = "") : Attribute
{
    /// <summary>Gets what precedes the name of each setting.</summary>
    public string Prefix { get; } = prefix;
}
