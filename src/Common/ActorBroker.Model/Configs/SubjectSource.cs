namespace ActorBroker.Model.Configs;

/// <summary>Where the registry has the subjects of a topic that comes from another cluster, as in <c>:.mirror-east:orders</c>.</summary>
/// <param name="Context">The context that holds the other cluster's default context, with its dot; empty if the ids are shared.</param>
/// <param name="Topic">The topic's name in its subjects.</param>
internal sealed record SubjectSource(string Context, string Topic)
{
    public const string Setting = "schema.subject.source";

    /// <summary>The start of the contexts that hold another cluster's schemas.</summary>
    public const string MirrorContextPrefix = ".mirror-";

    /// <summary>Gets the qualifier of a subject in <see cref="Context"/>.</summary>
    public string SubjectPrefix => Context == "" ? "" : $":{Context}:";

    /// <summary>Returns the source that a topic's settings name; null if they name none.</summary>
    public static SubjectSource? Of(IReadOnlyDictionary<string, string> settings) => Parse(settings.GetValueOrDefault(Setting));

    public static SubjectSource? Parse(string? text) => text?.Trim().Split(':') switch
    {
        [var topic] when TopicName.Problem(topic) is null => new("", topic),
        ["", ['.', _, ..] context, var topic] when SchemaValidation.ContextProblem(context) is null && TopicName.Problem(topic) is null =>
            new(context, topic),
        _ => null,
    };

    public static string? Problem(string text) =>
        text.Trim() == "" || Parse(text) is not null ? null : "Expected a topic name with an optional context, as in :.mirror-east:orders";

    /// <summary>Returns the context for a mirror of another registry's topic; null if the topic is not one.</summary>
    /// <param name="registryTopic">The name of this cluster's schemas topic, in which the mirror's name ends.</param>
    public static string? ContextOfMirror(string name, string sourceName, string registryTopic) =>
        name != registryTopic && name.EndsWith(registryTopic, StringComparison.Ordinal)
        && (sourceName == registryTopic || !sourceName.EndsWith(registryTopic, StringComparison.Ordinal))
            ? MirrorContextPrefix + name[..^registryTopic.Length].TrimEnd('.').Replace('.', '_')
            : null;

    /// <summary>Returns whether a context is a given one, or is nested in it.</summary>
    public static bool IsWithin(string context, string outer) =>
        context.StartsWith(outer, StringComparison.Ordinal) && (context.Length == outer.Length || context[outer.Length] == '.');

    public override string ToString() => SubjectPrefix + Topic;
}
