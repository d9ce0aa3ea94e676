using System.Text;
using ActorBroker.Client;
using ActorBroker.Services;
using ActorBroker.Services.Runtime.Access;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Console.Tests.Services;

/// <summary>A protocol of lines. The client sends <c>USER PASSWORD</c>, a token or an empty line, and then lines to be echoed.</summary>
internal sealed class EchoService(Action onStart) : IConnectionService
{
    public static ServiceEntry Entry(ServiceProtocol protocol, Action onStart) =>
        new("echo", Prefix: null, IsEnabled: true, _ => new EchoService(onStart)) { Protocol = protocol };

    public Task StartAsync(ServiceContext context, CancellationToken stopping) => Task.Run(onStart, stopping);

    public async Task ServeAsync(ServiceConnection connection)
    {
        using var reader = new StreamReader(connection.Stream, leaveOpen: true);
        var caller = await connection.AuthenticateAsync((await reader.ReadLineAsync(connection.Closing))?.Split(' ') switch
        {
            [var user, var password] => new ServiceLogin(user, password),
            [{ Length: > 0 } token] => new ServiceLogin(null, token),
            _ => null,
        });
        await WriteAsync(connection, caller.Principal);
        while (await reader.ReadLineAsync(connection.Closing) is { } line)
        {
            await WriteAsync(connection, line switch
            {
                "topics" => string.Join(' ', (await caller.Admin.ListTopicsAsync()).Select(static topic => topic.Name)),
                "crash" => throw new InvalidOperationException("A bug in the protocol."),
                "administer" => Administer(caller),
                _ => line,
            });
        }
    }

    public Task WriteErrorAsync(ServiceConnection connection, ServiceException error) => WriteAsync(connection, error.Error);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static string Administer(Caller caller)
    {
        caller.Demand(AclOperation.Alter, AclResourceType.Cluster);
        return "allowed";
    }

    private static Task WriteAsync(ServiceConnection connection, string line) =>
        connection.Stream.WriteAsync(Encoding.UTF8.GetBytes(line + "\n")).AsTask();
}
