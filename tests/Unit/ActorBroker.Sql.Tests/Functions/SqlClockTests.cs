using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Tests;

public sealed class SqlClockTests
{
    [Fact]
    public void The_current_time_comes_from_the_given_clock()
    {
        var compiler = new SqlExpressionCompiler(_ => null, SqlLimits.Default with { Time = new StoppedClock() });

        Assert.Equal(1234L, compiler.Compile(SqlParser.ParseExpression("UNIX_TIMESTAMP()")).Evaluate([], null));
    }

    private sealed class StoppedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(1234);
    }
}
