using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>
/// Creates clients with the properties registered for one cluster. The caller must dispose the clients.
/// </summary>
public sealed class KafkaClients(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? loggers = null)
{
    internal IEnumerable<KeyValuePair<string, string>> Properties => properties;

    internal ILoggerFactory? Loggers => loggers;

    /// <summary>Creates a client with the registered properties.</summary>
    /// <param name="more">Additional properties for this client, which override the registered properties.</param>
    /// <exception cref="ClientPropertyException">A property is unknown or has an invalid value.</exception>
    public KafkaProducer CreateProducer(params IEnumerable<KeyValuePair<string, string>> more) => new(ProducerOptions.FromProperties(properties.Concat(more), loggers));

    /// <inheritdoc cref="CreateProducer"/>
    public KafkaConsumer CreateConsumer(params IEnumerable<KeyValuePair<string, string>> more) => new(ConsumerOptions.FromProperties(properties.Concat(more), loggers));

    /// <inheritdoc cref="CreateProducer"/>
    public KafkaShareConsumer CreateShareConsumer(params IEnumerable<KeyValuePair<string, string>> more) => new(ShareConsumerOptions.FromProperties(properties.Concat(more), loggers));

    /// <inheritdoc cref="CreateProducer"/>
    public KafkaAdmin CreateAdmin(params IEnumerable<KeyValuePair<string, string>> more) => new(ClientOptions.FromProperties(properties.Concat(more), loggers));
}
