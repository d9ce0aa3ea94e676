namespace ActorBroker.Connect;

/// <summary>On an options class, accepts settings that have no effect, and gives the reason in their warning.</summary>
/// <param name="reason">A sentence, such as "No license is needed."</param>
/// <param name="names">Names, or prefixes that end with an asterisk. The most specific declaration of a setting applies.</param>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class IgnoredSettingsAttribute(string reason, params string[] names) : Attribute
{
    /// <summary>Why the settings have no effect.</summary>
    public string Reason { get; } = reason;

    /// <summary>The names and prefixes.</summary>
    public IReadOnlyList<string> Names { get; } = names;
}

/// <summary>
/// On an options class, rejects unsupported settings unless they are empty. Use it where ignoring a setting would lose, change or
/// expose data, because the worker only warns about unknown settings.
/// </summary>
/// <param name="advice">A sentence that says what to do instead.</param>
/// <param name="names">Names, or prefixes that end with an asterisk. The most specific declaration of a setting applies.</param>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class RejectedSettingsAttribute(string advice, params string[] names) : Attribute
{
    /// <summary>What to do instead.</summary>
    public string Advice { get; } = advice;

    /// <summary>The names and prefixes.</summary>
    public IReadOnlyList<string> Names { get; } = names;
}
