using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;
using ActorBroker.Server.Handlers;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Network;
using ActorBroker.Server.Tests.Network;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Server.Tests.Logins;

/// <summary>A listener whose clients log in as alice or bob, each with their own name as the password, by PLAIN or SCRAM.</summary>
internal sealed class LoginServer : IAsyncDisposable
{
    public LoginServer(SaslOptions? options = null, params IApiHandler[] handlers)
    {
        options ??= new SaslOptions { FailureDelayMs = 0 };
        options = options with
        {
            EnabledMechanisms = [SaslMechanisms.Plain, SaslMechanisms.ScramSha256],
            PlainUsers = new Dictionary<string, Secret> { ["alice"] = new("alice"), ["bob"] = new("bob") },
        };
        Server = new TestServer(
            listener: new ListenerOptions { Name = "SASL_PLAINTEXT", Protocol = SecurityProtocol.SaslPlaintext, Port = 0, Sasl = options },
            sasl: new SaslServers(options, new ScramUsers(), NullLogger.Instance, TimeProvider.System),
            handlers: [new SaslHandshakeHandler(), new SaslAuthenticateHandler(), .. handlers]);
    }

    public TestServer Server { get; }

    public ManualTime Time => Server.Time;

    public Task<TestClient> ConnectAsync() => Server.ConnectAsync();

    /// <summary>A client that has logged in.</summary>
    public async Task<TestClient> LogIn(string user = "alice")
    {
        var client = await ConnectAsync();
        await client.Begin(SaslMechanisms.Plain);
        Assert.Equal(ErrorCode.None, (await client.Prove(PlainOf(user))).ErrorCode);
        return client;
    }

    public static byte[] PlainOf(string user, string? password = null) => System.Text.Encoding.UTF8.GetBytes($"\0{user}\0{password ?? user}");

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    private sealed class ScramUsers : IScramUsers
    {
        public ScramUser? Find(ScramMechanism mechanism, string name) => name is "alice" or "bob" ? new(ScramKeys.CredentialOf(mechanism, name), new SaslIdentity(name)) : null;

        public ScramUser? FindToken(ScramMechanism mechanism, string id) => null;

        public (byte[] Salt, int Iterations) Decoy(ScramMechanism mechanism, string name, bool isToken) => ([1, 2, 3], 4096);
    }
}

/// <summary>What a client says to log in.</summary>
internal static class LoginSteps
{
    public static async Task<SaslHandshakeResponse> Begin(this TestClient client, string mechanism, short version = 1)
    {
        await client.SendAsync(TestClient.Frame(new SaslHandshakeRequest { Mechanism = mechanism }, version, 1));
        return await client.ReceiveAsync<SaslHandshakeResponse>(version);
    }

    public static async Task<SaslAuthenticateResponse> Prove(this TestClient client, byte[] token, short version = 2)
    {
        await client.SendAsync(TestClient.Frame(new SaslAuthenticateRequest { AuthBytes = token }, version, 2));
        return await client.ReceiveAsync<SaslAuthenticateResponse>(version);
    }

    /// <summary>A token without a request around it.</summary>
    public static async Task<byte[]> ProveRaw(this TestClient client, byte[] token)
    {
        await client.SendRaw(token);
        return await client.ReceiveAsync();
    }

    public static async Task SendRaw(this TestClient client, byte[] token)
    {
        using var writer = new ProtocolWriter();
        writer.WriteBytes(token, compact: false);
        await client.SendAllAsync(writer.ToArray());
    }
}
