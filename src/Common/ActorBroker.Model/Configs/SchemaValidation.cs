namespace ActorBroker.Model.Configs;

/// <summary>How a subject's name follows from the topic and the record's type.</summary>
internal enum SubjectNaming
{
    Topic,
    Record,
    TopicAndRecord,
}

/// <summary>What a topic requires of the schemas of produced records.</summary>
/// <param name="Key">Null if keys are not validated.</param>
/// <param name="Value">Null if values are not validated.</param>
/// <param name="SubjectPrefix">Selects the registry context, as in <c>:.sales:</c>. Empty for the default context.</param>
internal sealed record SchemaValidation(SubjectNaming? Key, SubjectNaming? Value, bool DecodesPayload, string SubjectPrefix)
{
    public const string KeySetting = "confluent.key.schema.validation";
    public const string ValueSetting = "confluent.value.schema.validation";
    public const string KeyStrategySetting = "confluent.key.subject.name.strategy";
    public const string ValueStrategySetting = "confluent.value.subject.name.strategy";
    public const string ContextSetting = "confluent.schema.validation.context.name";
    public const string LevelSetting = "schema.validation.level";

    public const string TopicNameStrategy = "io.confluent.kafka.serializers.subject.TopicNameStrategy";
    public const string RecordNameStrategy = "io.confluent.kafka.serializers.subject.RecordNameStrategy";
    public const string TopicRecordNameStrategy = "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";

    public static string[] Strategies => [TopicNameStrategy, RecordNameStrategy, TopicRecordNameStrategy];

    public static string[] Settings =>
        [KeySetting, ValueSetting, KeyStrategySetting, ValueStrategySetting, ContextSetting, LevelSetting, SubjectSource.Setting];

    public static bool IsEnabledBy(string name, string? value) =>
        name is KeySetting or ValueSetting && ConfigDefinition.IsTrue(value ?? "");

    public static string? ContextProblem(string name) => name.All(static one => char.IsAsciiLetterOrDigit(one) || one is '.' or '_' or '-')
        ? null
        : "A context name has only ASCII letters, digits, '.', '_' and '-'";

    /// <summary>Returns null for a topic without validation.</summary>
    public static SchemaValidation? From(IReadOnlyDictionary<string, string> overrides, IReadOnlyDictionary<string, string> defaults)
    {
        var (keys, values) = (ConfigDefinition.IsTrue(Read(KeySetting)), ConfigDefinition.IsTrue(Read(ValueSetting)));
        if (!keys && !values)
        {
            return null;
        }

        var named = Read(ContextSetting);
        var context = SubjectSource.Of(overrides)?.Context + (named is "default" or "." or "" ? "" : named[0] == '.' ? named : $".{named}");
        return new(
            keys ? Naming(KeyStrategySetting) : null, values ? Naming(ValueStrategySetting) : null, Read(LevelSetting) == "payload",
            context == "" ? "" : $":{context}:");

        string Read(string name) => TopicConfigs.ValueOf(name, overrides, defaults).Trim();

        SubjectNaming Naming(string name) => Read(name) switch
        {
            RecordNameStrategy => SubjectNaming.Record,
            TopicRecordNameStrategy => SubjectNaming.TopicAndRecord,
            _ => SubjectNaming.Topic,
        };
    }
}
