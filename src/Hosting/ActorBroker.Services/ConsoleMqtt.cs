using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Mqtt;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Records;
using ActorBroker.Services.Runtime;
using ActorBroker.WebConsole;

namespace ActorBroker.Services;

/// <summary>Connects the console to the MQTT service. Only a call loads that service's assembly.</summary>
internal sealed class ConsoleMqtt(IServiceDirectory services) : IConsoleMqtt
{
    public async Task<MqttSurvey> SurveyAsync(Caller caller, MqttAction action, string text, int limit, CancellationToken cancellation)
    {
        var request = new OperatorRequest(
            action switch
            {
                MqttAction.ListClients => OperatorAction.ListClients,
                MqttAction.ListSubscriptions => OperatorAction.ListSubscriptions,
                MqttAction.Disconnect => OperatorAction.Disconnect,
                MqttAction.EndSession => OperatorAction.Delete,
                _ => OperatorAction.Describe,
            },
            text, limit);
        var (reply, unreachable) = await (await OpenAsync(cancellation).ConfigureAwait(false)).AskAsync(caller, request)
            .ConfigureAwait(false);
        return new(
            reply.Matches, reply.Connected, reply.Offline, Array.ConvertAll(reply.Clients, ToRow), Array.ConvertAll(
                reply.Subscriptions, ToRow),
            Array.ConvertAll(reply.Groups, static group => new MqttGroupRow(group.Filter, group.Members, group.Connected, group.Queued)),
            unreachable);
    }

    public async Task<(int Matches, IEnumerable<ConsumeResult> Records)> ListRetainedAsync(
        Caller caller, string filter, int limit, CancellationToken cancellation)
    {
        var operations = await OpenAsync(cancellation).ConfigureAwait(false);
        var (matches, messages) = await operations.ListRetainedAsync(caller, filter, limit).ConfigureAwait(false);
        return (matches, messages.Select(ToRecord));
    }

    public async Task<bool> DeleteRetainedAsync(Caller caller, string topic, CancellationToken cancellation) =>
        await (await OpenAsync(cancellation).ConfigureAwait(false)).DeleteRetainedAsync(caller, topic).ConfigureAwait(false);

    private static MqttClientRow ToRow(MqttClientInfo client) => new(
        client.ClientId, client.Principal, client.Address, client.Node,
        client.Version switch { 5 => "5", 3 => "3.1", _ => "3.1.1" }, client.Transport,
        client.KeepAliveSeconds, client.ExpirySeconds == SessionTerms.Never ? null : client.ExpirySeconds, client.ConnectedMs,
        client.DisconnectedMs, client.Subscriptions, client.Queued, client.InFlight, client.WillTopic);

    private static MqttSubscriptionRow ToRow(MqttSubscriptionInfo one) =>
        new(one.ClientId, one.Filter, one.Qos, one.NoLocal, one.RetainAsPublished, one.Id == 0 ? null : one.Id, one.IsConnected);

    private static ConsumeResult ToRecord(MqttMessage message)
    {
        List<RecordHeader> headers = [];
        MessageRecords.AddHeaders(message, headers);
        return new(new(message.KafkaTopic, -1), -1, message.TimestampMs, message.TopicBytes, message.Payload, headers, -1);
    }

    private async Task<MqttOperations> OpenAsync(CancellationToken cancellation) =>
        (await services.GetAsync<MqttService>(Inventory.Mqtt, cancellation).ConfigureAwait(false))?.Operations
        ?? throw new ServiceException(503, "SERVICE_UNAVAILABLE", "MQTT runs only on brokers.", "Use the console of a broker.");
}
