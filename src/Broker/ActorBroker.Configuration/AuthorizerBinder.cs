using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The settings below <c>authorizer</c> and <c>audit</c>.</summary>
internal static class AuthorizerBinder
{
    private const string Type = "authorizer.type";

    /// <summary>Kafka's class that does the same.</summary>
    private const string KafkasStandard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    public static AuthorizerOptions Bind(SettingsReader read)
    {
        var type = read.OptionalText(Type);
        if (type is not (null or "off" or "standard" or KafkasStandard))
        {
            read.Add(Type,
                $"expected off or standard, found \"{type}\". The only supported Kafka class is {KafkasStandard}, an alias for standard.");
        }

        var superUsers = read.List("authorizer.super-users");
        if (superUsers.FirstOrDefault(static user => !user.Contains(':')) is { } wrong)
        {
            read.Add("authorizer.super-users", $"expected principals such as User:admin, found \"{wrong}\".");
        }

        return new AuthorizerOptions
        {
            Enabled = type is "standard" or KafkasStandard,
            SuperUsers = superUsers,
            AllowEveryoneIfNoAclFound = read.Bool("authorizer.allow-everyone-if-no-acl-found"),
        };
    }

    public static AuditOptions BindAudit(SettingsReader read)
    {
        var topic = read.OptionalText("audit.topic");
        if (topic is not null && (TopicName.Problem(topic) is not null || TopicName.IsInternal(topic)))
        {
            read.Add("audit.topic", $"\"{topic}\" is invalid or reserved. Choose another name for the audit topic.");
        }

        return new AuditOptions
        {
            Topic = topic,
            File = read.OptionalText("audit.file") is { } file ? Path.GetFullPath(file) : null,
            FileMaxBytes = read.Number("audit.file-max-bytes"),
            QueueEntries = read.Int("audit.queue-entries"),
        };
    }
}
