using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Upgrade.Services;

/// <summary>A topic that is used only with its own key, and that remembers the ids of its messages with their partition keys.</summary>
internal sealed class KeptEntityKey(string connection) : IKeptService
{
    private const string Topic = "partners";
    private const string Subscription = "all";

    private static readonly string Key = Convert.ToBase64String(new byte[32]);

    public string Name => "entity keys";

    public async Task CreateAsync()
    {
        var administration = new ServiceBusAdministrationClient(connection);
        await administration.CreateTopicAsync(new CreateTopicOptions(Topic)
        {
            AuthorizationRules = { new SharedAccessAuthorizationRule("partner", Key, [AccessRights.Send, AccessRights.Listen]) },
            RequiresDuplicateDetection = true,
            EnablePartitioning = true,
        });
        await administration.CreateSubscriptionAsync(Topic, Subscription);
    }

    public async Task WriteAsync(int round)
    {
        await using var client = Connect();
        await client.CreateSender(Topic).SendMessageAsync(new($"order {round}") { MessageId = "1", PartitionKey = $"{round}" });
    }

    public async Task<IEnumerable<string>> ReadAsync()
    {
        await using var client = Connect();
        return (await client.CreateReceiver(Topic, Subscription).PeekMessagesAsync(10)).Select(static message => $"{message.Body}");
    }

    public IEnumerable<string> Expect(int rounds) => Enumerable.Range(1, rounds).Select(static round => $"order {round}");

    private ServiceBusClient Connect() =>
        new($"{connection.Split(';')[0]};SharedAccessKeyName=partner;SharedAccessKey={Key};UseDevelopmentEmulator=true");
}
