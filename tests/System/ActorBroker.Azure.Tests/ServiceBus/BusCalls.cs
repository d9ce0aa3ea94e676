using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.ServiceBus;

/// <summary>Short forms of the SDK's calls.</summary>
internal static class BusCalls
{
    public static async Task SendAsync(this ServiceBusClient client, string entity, params ServiceBusMessage[] messages)
    {
        await using var sender = client.CreateSender(entity);
        await sender.SendMessagesAsync(messages);
    }

    public static Task SendAsync(this ServiceBusClient client, string entity, params string[] bodies) =>
        client.SendAsync(entity, Array.ConvertAll(bodies, static body => new ServiceBusMessage(body)));

    /// <summary>Waits for a message, which must arrive.</summary>
    public static async Task<ServiceBusReceivedMessage> NextAsync(this ServiceBusReceiver receiver) =>
        await receiver.ReceiveMessageAsync(Eventually.Deadline) ?? throw new TimeoutException($"{receiver.EntityPath} has no message.");

    public static async Task<List<ServiceBusReceivedMessage>> NextAsync(this ServiceBusReceiver receiver, int count)
    {
        List<ServiceBusReceivedMessage> messages = [];
        while (messages.Count < count)
        {
            var received = await receiver.ReceiveMessagesAsync(count - messages.Count, Eventually.Deadline);
            messages.AddRange(received.Count > 0 ? received : throw new TimeoutException($"{receiver.EntityPath} has too few messages."));
        }

        return messages;
    }

    /// <summary>Returns the bodies of an entity's messages in any state.</summary>
    public static async Task<string[]> PeekAsync(this ServiceBusClient client, string entity, SubQueue part = SubQueue.None)
    {
        await using var receiver = client.CreateReceiver(entity, new ServiceBusReceiverOptions { SubQueue = part });
        return (await receiver.PeekMessagesAsync(250, fromSequenceNumber: 0)).Bodies();
    }

    public static string[] Bodies(this IEnumerable<ServiceBusReceivedMessage> messages) =>
        [.. messages.Select(static one => one.Body.ToString())];

    public static async Task FailsAsync(ServiceBusFailureReason reason, Func<Task> call) =>
        Assert.Equal(reason, (await Assert.ThrowsAsync<ServiceBusException>(call)).Reason);
}
