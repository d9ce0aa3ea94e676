using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Data.Transforms;

internal enum TopicCase
{
    LowerHyphen,
    LowerUnderscore,
    LowerCamel,
    UpperCamel,
    UpperUnderscore,
}

internal sealed class ChangeTopicCaseOptions
{
    [Setting("from", "The naming convention of the topics.", Importance = SettingImportance.High)]
    public required TopicCase From { get; init; }

    [Setting("to", "The naming convention that they get.", Importance = SettingImportance.High)]
    public required TopicCase To { get; init; }
}

/// <summary>Converts a topic's name between naming conventions, such as from ORDER_LINES to orderLines.</summary>
[Plugin("com.github.jcustenborder.kafka.connect.transform.common.ChangeTopicCase")]
internal sealed partial class ChangeTopicCaseTransform : Transform<ChangeTopicCaseOptions>
{
    private TopicResultCache<string> topics = null!;

    public override ConnectRecord Apply(ConnectRecord record) => record with { Topic = topics.Get(record.Topic) };

    protected override void Configure() => topics = new(topic => Options.From == Options.To ? topic : Join(Split(topic)));

    [GeneratedRegex("(?<!^)(?=[A-Z])")]
    private static partial Regex WordStart();

    private static string Capitalize(string word) => word is "" ? word : char.ToUpperInvariant(word[0]) + word[1..].ToLowerInvariant();

    private string[] Split(string topic) => Options.From switch
    {
        TopicCase.LowerHyphen => topic.Split('-'),
        TopicCase.LowerUnderscore or TopicCase.UpperUnderscore => topic.Split('_'),
        _ => WordStart().Split(topic),
    };

    private string Join(string[] words) => Options.To switch
    {
        TopicCase.LowerHyphen => string.Join('-', words).ToLowerInvariant(),
        TopicCase.LowerUnderscore => string.Join('_', words).ToLowerInvariant(),
        TopicCase.UpperUnderscore => string.Join('_', words).ToUpperInvariant(),
        TopicCase.UpperCamel => string.Concat(words.Select(Capitalize)),
        _ => words[0].ToLowerInvariant() + string.Concat(words.Skip(1).Select(Capitalize)),
    };
}
