// SPDX-License-Identifier: MIT
pragma solidity ^0.8.28;

// Stand-ins for users' contracts. Anybody may change them. Functions with `first` and `count` act on consecutive addresses.

function nth(address first, uint256 index) pure returns (address) {
    return address(uint160(first) + uint160(index));
}

contract Token {
    uint8 public immutable decimals;
    string public constant symbol = "TEST";
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;
    /// Transfers to these revert, as with USDC's blocklist.
    mapping(address => bool) public isRefused;
    /// Transfers from these return false if the funds are short, as older tokens do.
    mapping(address => bool) public failsQuietly;

    event Transfer(address indexed from, address indexed to, uint256 value);
    event Approval(address indexed owner, address indexed spender, uint256 value);

    constructor(uint8 decimals_) {
        decimals = decimals_;
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        return move(msg.sender, to, amount);
    }

    function transferFrom(address from, address to, uint256 amount) external returns (bool) {
        require(allowance[from][msg.sender] >= amount, "the allowance is too low");
        if (!move(from, to, amount)) return false;
        allowance[from][msg.sender] -= amount;
        return true;
    }

    function approve(address spender, uint256 amount) external returns (bool) {
        allowance[msg.sender][spender] = amount;
        emit Approval(msg.sender, spender, amount);
        return true;
    }

    function mint(address[] calldata holders, uint256 amount) external {
        for (uint256 i; i < holders.length; i++) {
            balanceOf[holders[i]] += amount;
            emit Transfer(address(0), holders[i], amount);
        }
    }

    function approveFor(address[] calldata holders, address spender, uint256 amount) external {
        for (uint256 i; i < holders.length; i++) {
            allowance[holders[i]][spender] = amount;
        }
    }

    function refuse(address recipient) external {
        isRefused[recipient] = true;
    }

    function accept(address recipient) external {
        isRefused[recipient] = false;
    }

    function setBalance(address holder, uint256 amount) external {
        balanceOf[holder] = amount;
    }

    function failQuietly(address[] calldata holders) external {
        for (uint256 i; i < holders.length; i++) {
            failsQuietly[holders[i]] = true;
        }
    }

    function balancesOf(address[] calldata holders) external view returns (uint256[] memory balances) {
        balances = new uint256[](holders.length);
        for (uint256 i; i < holders.length; i++) {
            balances[i] = balanceOf[holders[i]];
        }
    }

    function move(address from, address to, uint256 amount) private returns (bool) {
        require(!isRefused[to], "the recipient is refused");
        if (balanceOf[from] < amount) {
            require(failsQuietly[from], "the balance is too low");
            return false;
        }
        balanceOf[from] -= amount;
        balanceOf[to] += amount;
        emit Transfer(from, to, amount);
        return true;
    }
}

contract Subscriptions {
    address[] private list;
    mapping(address => uint256) private position;

    function subscribers() external view returns (address[] memory) {
        return list;
    }

    function add(address[] calldata joining) public {
        for (uint256 i; i < joining.length; i++) {
            position[joining[i]] = list.length;
            list.push(joining[i]);
        }
    }

    /// The last subscriber takes the place of one who leaves, as in OpenZeppelin's EnumerableSet.
    function change(address[] calldata leaving, address[] calldata joining) external {
        for (uint256 i; i < leaving.length; i++) {
            address last = list[list.length - 1];
            position[last] = position[leaving[i]];
            list[position[last]] = last;
            list.pop();
        }
        add(joining);
    }
}

contract Shop {
    uint256 private orders;

    event Order(uint256 indexed id, address seller, uint256 amount);

    /// Amounts differ by one unit each, so that a payment to the wrong seller shows.
    function order(address first, uint256 count, uint256 firstAmount) external {
        uint256 id = orders;
        for (uint256 i; i < count; i++) {
            emit Order(id + i, nth(first, i), firstAmount + i);
        }
        orders = id + count;
    }
}

contract Bridge {
    mapping(address => uint256) public deposited;

    event Deposited(address recipient, uint256 amount);

    function deposit(address recipient, uint256 amount) external {
        deposited[recipient] += amount;
        emit Deposited(recipient, amount);
    }
}

/// A Chainlink price feed.
contract Feed {
    uint8 public constant decimals = 8;
    int256 public latestAnswer;
    uint256 private updatedAt;

    function set(int256 answer) external {
        latestAnswer = answer;
        updatedAt = block.timestamp;
    }

    function latestRoundData() external view returns (uint80, int256, uint256, uint256, uint80) {
        return (1, latestAnswer, updatedAt, updatedAt, 1);
    }
}

/// Uniswap's router, buying a token of 18 decimals at the feed's price for one of 6.
contract Router {
    struct Swap {
        Token tokenIn;
        Token tokenOut;
        uint24 fee;
        address recipient;
        uint256 deadline;
        uint256 amountIn;
        uint256 amountOutMinimum;
        uint160 sqrtPriceLimitX96;
    }

    Feed private immutable feed;

    constructor(Feed feed_) {
        feed = feed_;
    }

    function exactInputSingle(Swap calldata swap) external payable returns (uint256 amountOut) {
        amountOut = swap.amountIn * uint256(feed.latestAnswer()) / 1e20;
        require(block.timestamp <= swap.deadline, "Transaction too old");
        require(amountOut >= swap.amountOutMinimum, "Too little received");
        require(swap.tokenIn.transferFrom(msg.sender, address(this), swap.amountIn));
        require(swap.tokenOut.transfer(swap.recipient, amountOut));
    }
}

/// The contract of a keeper bot: below the stop, it sells one token of a holder that has allowed it to.
contract Keeper {
    Router private immutable router;
    Feed private immutable feed;
    Token private immutable sold;
    Token private immutable bought;
    int256 private immutable stop;

    constructor(Router router_, Feed feed_, Token sold_, Token bought_, int256 stop_) {
        router = router_;
        feed = feed_;
        sold = sold_;
        bought = bought_;
        stop = stop_;
        sold_.approve(address(router_), type(uint256).max);
    }

    function sell(address holder) external {
        int256 price = feed.latestAnswer();
        require(price < stop, "the price is above the stop");
        require(sold.transferFrom(holder, address(this), 1 ether));
        uint256 least = uint256(price) / 100 * 98 / 100;
        router.exactInputSingle(Router.Swap(sold, bought, 500, holder, block.timestamp, 1 ether, least, 0));
    }
}

/// A log upkeep for Chainlink Automation, which pays requested withdrawals.
contract Withdrawals {
    struct Log {
        uint256 index;
        uint256 timestamp;
        bytes32 txHash;
        uint256 blockNumber;
        bytes32 blockHash;
        address source;
        bytes32[] topics;
        bytes data;
    }

    Token private immutable token;
    mapping(address => uint256) private owed;

    event Requested(address indexed holder, uint256 amount);

    constructor(Token token_) {
        token = token_;
    }

    function request(address[] calldata holders, uint256 amount) external {
        for (uint256 i; i < holders.length; i++) {
            owed[holders[i]] += amount;
            emit Requested(holders[i], amount);
        }
    }

    function checkLog(Log calldata log, bytes calldata) external view returns (bool, bytes memory) {
        address holder = address(uint160(uint256(log.topics[1])));
        return (owed[holder] > 0, abi.encode(holder, owed[holder]));
    }

    /// Checks its data again, as Chainlink advises.
    function performUpkeep(bytes calldata performData) external {
        (address holder, uint256 amount) = abi.decode(performData, (address, uint256));
        require(amount > 0 && amount == owed[holder], "the data is not current");
        owed[holder] = 0;
        require(token.transfer(holder, amount));
    }
}

/// Gelato's dedicated sender of a task's creator, after Gelato itself has stopped calling it.
contract OpsProxy {
    uint256 public constant version = 1;
    address public constant ops = address(0);
    address public immutable owner;

    event ExecuteCall(address indexed target, bytes data, uint256 value, bytes returnData);

    constructor(address owner_) {
        owner = owner_;
    }

    function executeCall(address target, bytes calldata data, uint256 value) external payable {
        require(msg.sender == owner, "OpsProxy: Not authorised");
        (bool success, bytes memory returned) = target.call{value: value}(data);
        require(success, "OpsProxy.executeCall: failed");
        emit ExecuteCall(target, data, value, returned);
    }
}

/// Pays whatever the proxy asks for, so that a repeated call shows in the balance.
contract Rewards {
    address public immutable dedicatedMsgSender;
    Token private immutable token;
    address private immutable beneficiary;
    uint256 public earned;
    uint256 public paid;

    constructor(address proxy, Token token_, address beneficiary_) {
        dedicatedMsgSender = proxy;
        token = token_;
        beneficiary = beneficiary_;
    }

    function earn(uint256 amount) external {
        earned += amount;
    }

    function increase(uint256 amount) external {
        require(msg.sender == dedicatedMsgSender, "Only dedicated msg.sender");
        paid += amount;
        require(token.transfer(beneficiary, amount));
    }
}

contract Resolver {
    Rewards private immutable rewards;

    constructor(Rewards rewards_) {
        rewards = rewards_;
    }

    function checker() external view returns (bool canExec, bytes memory execPayload) {
        if (rewards.earned() <= rewards.paid()) return (false, bytes("nothing is owed"));
        return (true, abi.encodeCall(Rewards.increase, (rewards.earned() - rewards.paid())));
    }
}

/// Charges its members in a way that hides the cause of a failure.
contract Club is Subscriptions {
    Token private token;
    mapping(address => address) private refusedSender;

    function setToken(Token token_) external {
        token = token_;
    }

    /// Stands for a member who withdraws the allowance just ahead of each batch of this submitter.
    function failOnChain(address member, address submitter) external {
        refusedSender[member] = submitter;
    }

    /// A missing balance burns all gas, as in USDT.
    function renew(address member, uint256 fee) external {
        require(tx.origin == address(0) || tx.origin != refusedSender[member], "the allowance is too low");
        uint256 balance = token.balanceOf(member);
        if (balance < fee) {
            assembly {
                invalid()
            }
        }
        token.setBalance(member, balance - fee);
    }
}

/// A vault's strategy, whose tokens are the reward for its next harvest.
contract Strategy {
    Token private immutable token;

    constructor(Token token_) {
        token = token_;
    }

    function harvest(address callFeeRecipient) external {
        require(token.transfer(callFeeRecipient, token.balanceOf(address(this))));
    }
}
