using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>Makes clients of one cluster with the settings that were registered for it. Who makes one disposes it.</summary>
public sealed class KafkaClients(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? loggers = null)
{
    /// <param name="more">Settings for this client alone, under the same names; they count more.</param>
    /// <exception cref="ClientPropertyException">A name is unknown, or a value cannot be used.</exception>
    public KafkaProducer CreateProducer(params IEnumerable<KeyValuePair<string, string>> more) => new(ProducerOptions.FromProperties(properties.Concat(more), loggers));

    /// <inheritdoc cref="CreateProducer"/>
    public KafkaConsumer CreateConsumer(params IEnumerable<KeyValuePair<string, string>> more) => new(ConsumerOptions.FromProperties(properties.Concat(more), loggers));

    /// <inheritdoc cref="CreateProducer"/>
    public KafkaShareConsumer CreateShareConsumer(params IEnumerable<KeyValuePair<string, string>> more) => new(ShareConsumerOptions.FromProperties(properties.Concat(more), loggers));

    /// <inheritdoc cref="CreateProducer"/>
    public KafkaAdmin CreateAdmin(params IEnumerable<KeyValuePair<string, string>> more) => new(ClientOptions.FromProperties(properties.Concat(more), loggers));
}
