using System.Collections.ObjectModel;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;

namespace ActorBroker.Server.Configs;

/// <summary>The defaults in which the topic of a queue or an entity differs from the broker's. Its own settings take precedence.</summary>
internal static class QueueTopicDefaults
{
    /// <summary>Returns nothing for any other topic.</summary>
    public static IReadOnlyDictionary<string, string> Of(ClusterImage image, string topic, IReadOnlyDictionary<string, string> ofBroker)
    {
        if (image.OwnerOf(topic) is not { IsQueue: true })
        {
            return ReadOnlyDictionary<string, string>.Empty;
        }

        Dictionary<string, string> defaults = new()
        {
            [SchemaValidation.KeySetting] = "false",
            [SchemaValidation.ValueSetting] = "false",
        };
        if (!TopicConfig.From(image.ConfigOf(ConfigResource.Topic(topic)), ofBroker).IsFlushChosen)
        {
            // RabbitMQ and Service Bus sync before they confirm, even on one node.
            defaults[TopicConfigNames.FlushMode] = "group-commit";
        }

        return defaults;
    }
}
