using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MongoDb;
using MongoDB.Bson;

namespace ActorBroker.Connectors.Tests.MongoDb;

public sealed class MongoTlsTests(SharedMongo mongo) : MongoTestBase(mongo)
{
    private readonly TestCertificates certificates = mongo.Certificates;
    private readonly int port = mongo.Set.Members[0].Port;

    private string KeyStore =>
        field ??= certificates.WriteKeyStore(Database + ".pem", certificates.Issue($"CN={Database}", isClient: true));

    [Fact]
    public async Task The_source_uses_its_stores_and_a_password()
    {
        await RunAsync("{createUser: 'cdc', pwd: 'p@ss:word', roles: []}");
        (Settings["mongodb.user"], Settings["mongodb.password"], Settings["mongodb.authsource"]) = ("cdc", "p@ss:word", Database);
        Settings["mongodb.ssl.enabled"] = "true";
        (Settings["mongodb.ssl.truststore"], Settings["mongodb.ssl.keystore"]) = (certificates.RootFile, KeyStore);
        await InsertIdsAsync([1]);
        await ExpectAsync("r 1");
    }

    [Fact]
    public async Task The_sink_authenticates_with_a_certificate()
    {
        await MongoReplicaSet.RunAsync(Set.Client, "$external", $"{{createUser: 'CN={Database}', roles: []}}");
        await using var sink =
            new SinkHarness(() => CreateSink("127.0.0.1", $"tlsCAFile={certificates.RootFile}&authMechanism=MONGODB-X509"));
        await sink.WriteAsync(new ConnectRecord { Topic = "c", Value = "{a: 1}" });
        Assert.Equal(1, await Collection().CountDocumentsAsync(new BsonDocument()));
    }

    // The server's certificate does not name 127.0.0.2.
    [Theory]
    [InlineData("127.0.0.2", "tlsCAFile=ROOT&tlsAllowInvalidHostnames=true", true)]
    [InlineData("127.0.0.2", "tlsCAFile=ROOT&serverSelectionTimeoutMS=1000", false)]
    [InlineData("127.0.0.1", "tlsAllowInvalidHostnames=true&serverSelectionTimeoutMS=1000", false)]
    public async Task The_server_needs_a_trusted_certificate_for_its_name(string host, string options, bool isAccepted)
    {
        await using var sink = CreateSink(host, options.Replace("ROOT", certificates.RootFile));
        var error = await Record.ExceptionAsync(() => sink.ValidateAsync(default));
        Assert.True(isAccepted ? error is null : error is PluginSettingsException, error?.ToString());
    }

    private MongoSinkConnector CreateSink(string host, string options) => PluginHarness.Create<MongoSinkConnector>(new()
    {
        ["connection.uri"] =
            $"mongodb://{host}:{port}/?directConnection=true&tls=true&tlsCertificateKeyFile={KeyStore}&{options}",
        ["database"] = Database,
    });
}
