namespace ActorBroker.Client.Serdes;

/// <summary>The keys or the values of a topic.</summary>
internal readonly record struct TopicField(string Topic, bool IsKey)
{
    public string Name => IsKey ? "key" : "value";

    public string Subject => $"{Topic}-{Name}";

    public string SubjectOf(SubjectNameStrategy strategy, string? recordName) => strategy switch
    {
        SubjectNameStrategy.Topic => Subject,
        _ when string.IsNullOrEmpty(recordName) => throw new FormatException(
            "the subject name strategy needs the name of an Avro record or a Protobuf message, or the title of a JSON Schema"),
        SubjectNameStrategy.Record => recordName,
        _ => $"{Topic}-{recordName}",
    };
}
