using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Settings;

/// <summary>The system properties of a correlation filter, by their names in the administration API and in Config.json.</summary>
internal static class CorrelationFields
{
    /// <summary>Returns the fields that are set, in the order of Azure's responses.</summary>
    public static IEnumerable<(string Name, string Value)> Read(CorrelationMatch match) => new (string Name, string? Value)[]
    {
        ("CorrelationId", match.CorrelationId), ("MessageId", match.MessageId), ("To", match.To), ("ReplyTo", match.ReplyTo),
        ("Label", match.Subject), ("SessionId", match.SessionId), ("ReplyToSessionId", match.ReplyToSessionId),
        ("ContentType", match.ContentType),
    }.Where(static field => field.Value is not null).Select(static field => (field.Name, field.Value!));

    /// <summary>Returns a filter with one field changed. An empty value matches any message.</summary>
    /// <exception cref="QueueException">The field is unknown.</exception>
    public static CorrelationMatch Write(CorrelationMatch match, string name, string text)
    {
        var value = text is "" ? null : text;
        return name.ToLowerInvariant() switch
        {
            "correlationid" => match with { CorrelationId = value },
            "messageid" => match with { MessageId = value },
            "to" => match with { To = value },
            "replyto" => match with { ReplyTo = value },
            "label" => match with { Subject = value },
            "sessionid" => match with { SessionId = value },
            "replytosessionid" => match with { ReplyToSessionId = value },
            "contenttype" => match with { ContentType = value },

            // It only says whether Azure has compiled the filter yet.
            "requirespreprocessing" => match,
            _ => throw QueueException.Invalid($"A correlation filter has no field '{name}'. It has CorrelationId, MessageId, To, ReplyTo, "
                + "Label, SessionId, ReplyToSessionId, ContentType and Properties."),
        };
    }
}
