using System.Net.Security;
using System.Security.Cryptography;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Security;

public sealed class TlsNodeTests
{
    [Fact]
    public async Task Large_batches_come_back_as_they_were_sent_over_tls()
    {
        using var certificates = new TestCertificates();
        var node = new RunningNode { Listener = "SSL", Settings = [$"ssl.keystore.location={certificates.WriteKeyStore("server.pem", certificates.Issue("CN=server"))}", "message.max.bytes=8000000"] };
        await node.InitializeAsync();
        try
        {
            using var connection = new WireConnection(node.EndPoint, (int)Eventually.Deadline.TotalMilliseconds, tls: certificates.ClientOptions());
            connection.Call<CreateTopicsResponse>(new CreateTopicsRequest { Topics = [new() { Name = "t", NumPartitions = 1, ReplicationFactor = 1 }], TimeoutMs = 30_000 }, 5);
            var values = new List<byte[]>();
            var random = new Random(5);
            foreach (var size in new[] { 100, 64 * 1024, 1_000_000, 5_000_000 })
            {
                var value = new byte[size];
                random.NextBytes(value);
                values.Add(value);
                var batch = TestBatch.Build([value], -1, -1, -1, 1_700_000_000_000);
                var produced = connection.Call<ProduceResponse>(BrokerCalls.Produce("t", 0, batch, acks: -1), 9);
                Assert.Equal(ErrorCode.None, produced.Responses[0].PartitionResponses[0].ErrorCode);
            }

            Assert.Equal(values.Select(Hash), BrokerCalls.ReadToEnd(connection, "t", 0, 0).Select(static record => Hash(record.Value))); // megabytes by themselves would take many seconds

            static string Hash(byte[] value) => Convert.ToHexString(SHA256.HashData(value));
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_certificate_that_is_set_at_run_time_is_shown_to_new_connections_and_after_a_restart()
    {
        const string setting = "listener.name.ssl.ssl.keystore.location";
        using var certificates = new TestCertificates();
        var old = certificates.WriteKeyStore("old.pem", certificates.Issue("CN=server"));
        using var renewed = certificates.Issue("CN=server");
        using var other = certificates.Issue("CN=other");
        var node = new RunningNode { Listener = "SSL", Settings = [$"ssl.keystore.location={old}", "tls.reload-interval=0"] };
        await node.InitializeAsync();
        try
        {
            using var open = Connect(out var first);

            var broken = Alter(open, certificates.Write("broken.pem", "no PEM"));
            var misfit = Alter(open, certificates.WriteKeyStore("other.pem", other));
            using (Connect(out var still))
            {
                Assert.Equal(first, still);
            }

            var fits = Alter(open, certificates.WriteKeyStore("new.pem", renewed));
            using (Connect(out var next))
            {
                Assert.Equal(renewed.SerialNumber, next);
            }

            Assert.Equal((ErrorCode.InvalidRequest, ErrorCode.InvalidRequest, ErrorCode.None), (broken.ErrorCode, misfit.ErrorCode, fits.ErrorCode));
            Assert.Contains("DistinguishedName does not match", misfit.ErrorMessage);
            File.Delete(old);
            await node.Restart();
            using var later = Connect(out var last);
            Assert.Equal(renewed.SerialNumber, last);
        }
        finally
        {
            await node.DisposeAsync();
        }

        WireConnection Connect(out string? serial)
        {
            string? seen = null;
            var options = certificates.ClientOptions();
            options.RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
            {
                seen = certificate?.GetSerialNumberString();
                return errors == SslPolicyErrors.None;
            };
            var connection = new WireConnection(node.EndPoint, (int)Eventually.Deadline.TotalMilliseconds, tls: options);
            serial = seen;
            return connection;
        }

        static IncrementalAlterConfigsResponse.AlterConfigsResourceResponse Alter(WireConnection connection, string file) => connection.Call<IncrementalAlterConfigsResponse>(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "1", Configs = [new() { Name = setting, Value = file }] }] }, 1).Responses[0];
    }
}
