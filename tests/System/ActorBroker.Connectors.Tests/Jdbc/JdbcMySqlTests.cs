namespace ActorBroker.Connectors.Tests.Jdbc;

[Trait("Category", "Server")]
public sealed class JdbcMySqlTests(MySqlTestDatabase database) : JdbcSourceTests(database), IClassFixture<MySqlTestDatabase>;
