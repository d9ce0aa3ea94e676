using ActorBroker.Harness;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Tests.Network;

/// <summary>The same over TLS.</summary>
public sealed class EncryptedSendingTests : SendingTests
{
    private readonly TestCertificates certificates = new();

    public override void Dispose()
    {
        certificates.Dispose();
        base.Dispose();
    }

    private protected override TestServer Serve(IApiHandler handler) => new(listener: TlsListeners.Create(certificates), handlers: handler);

    private protected override Task<TestClient> Connect(TestServer server, int receiveBufferBytes = 0) =>
        TestClient.ConnectAsync(server.Address, receiveBufferBytes, certificates.ClientOptions());
}
