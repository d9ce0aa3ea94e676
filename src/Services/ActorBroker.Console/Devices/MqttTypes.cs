using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Messages.Showing;

namespace ActorBroker.WebConsole.Devices;

/// <param name="Matches">The number of clients without the limit.</param>
/// <param name="Offline">Null if the coordinator did not respond.</param>
/// <param name="Omissions">A sentence for each reason why clients may be missing.</param>
internal sealed record MqttClients(
    int Matches, int Connected, int? Offline, IReadOnlyList<MqttClientRow> Clients, IReadOnlyList<string> Omissions);

internal sealed record MqttClientDetails(MqttClientRow Client, IReadOnlyList<MqttSubscriptionRow> Subscriptions);

internal sealed record MqttSubscriptions(
    int Matches, IReadOnlyList<MqttSubscriptionRow> Subscriptions, IReadOnlyList<MqttGroupRow> Groups, IReadOnlyList<string> Omissions);

internal sealed record RetainedList(int Matches, IReadOnlyList<RetainedRow> Messages, IReadOnlyList<string> Omissions);

/// <param name="Payload">The start of the payload, after masking.</param>
internal sealed record RetainedRow(string Topic, string KafkaTopic, long TimestampMs, Shown Payload);

/// <param name="Headers">The QoS, the publisher and the properties, as in the message's record.</param>
internal sealed record RetainedDetails(
    string Topic, string KafkaTopic, long TimestampMs, Shown Payload, IReadOnlyList<MessageHeader> Headers, bool Masked);

/// <summary>Client ids and topics are in request bodies, because they can be longer than a URL.</summary>
internal sealed record MqttClientBody(string ClientId);

internal sealed record RetainedBody(string Topic);

/// <param name="Format">One of <see cref="ValueFormats"/>.</param>
internal sealed record RetainedReadBody(string Topic, string? Format = null);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(MqttClients))]
[JsonSerializable(typeof(MqttClientDetails))]
[JsonSerializable(typeof(MqttSubscriptions))]
[JsonSerializable(typeof(RetainedList))]
[JsonSerializable(typeof(RetainedDetails))]
[JsonSerializable(typeof(MqttClientBody))]
[JsonSerializable(typeof(RetainedBody))]
[JsonSerializable(typeof(RetainedReadBody))]
internal sealed partial class DeviceJson : JsonSerializerContext;
