// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title The exact set of the numbers that each account has spent.
/// @notice A bitmap alone needs a new storage word for every hourly or daily run. So a number that is at least GAP above
///         its span's last listed number is appended to a list, with ten entries per word. All others go to the bitmap,
///         which therefore never holds a number that could still be appended.
/// @dev The innermost key of every mapping is the account (ERC-7562).
library SpentOccurrences {
    /// An entry is a number's low bits, and the other bits select its span. That is three years of 12-second slots.
    uint256 private constant BITS = 23;
    uint256 private constant MASK = (1 << BITS) - 1;
    /// Entries per word.
    uint256 private constant PAGE = 10;
    /// A page has the list's length above its entries, of which the newest is the lowest.
    uint256 private constant LENGTH_AT = PAGE * BITS;
    /// Limits a bitmap word to four entries, and so the gas of reading many words.
    uint256 private constant GAP = 64;

    /// @param heads the page with each list's last ten entries
    /// @param pages copies of the head after every tenth entry, by span and index
    struct Set {
        mapping(uint256 word => mapping(address account => uint256)) bitmap;
        mapping(uint256 span => mapping(address account => uint256)) heads;
        mapping(uint256 page => mapping(address account => uint256)) pages;
    }

    /// @return added false if the number was spent before
    function add(Set storage set, address account, uint256 number) internal returns (bool added) {
        (uint256 span, uint256 entry) = (number >> BITS, number & MASK);
        mapping(address account => uint256) storage heads = set.heads[span];
        uint256 head = heads[account];
        // Entries and lengths have at most BITS bits.
        unchecked {
            if (head == 0 || entry >= (head & MASK) + GAP) {
                uint256 length = (head >> LENGTH_AT) + 1;
                head = length << LENGTH_AT | (head << BITS | entry) & ((1 << LENGTH_AT) - 1);
                heads[account] = head;
                if (length % PAGE == 0) set.pages[span << BITS | (length / PAGE - 1)][account] = head;
                return true;
            }
        }
        mapping(address account => uint256) storage bitmaps = set.bitmap[number >> 8];
        (uint256 bits, uint256 bit) = (bitmaps[account], 1 << (number & 0xff));
        if (bits & bit != 0 || (entry <= head & MASK && _isListed(set, account, number, head))) return false;
        bitmaps[account] = bits | bit;
        return true;
    }

    function contains(Set storage set, address account, uint256 number) internal view returns (bool) {
        uint256 head = set.heads[number >> BITS][account];
        if (head == 0 || number & MASK >= (head & MASK) + GAP) return false;
        return _isListed(set, account, number, head) || set.bitmap[number >> 8][account] >> (number & 0xff) & 1 != 0;
    }

    /// @notice The set as a bitmap: bit `n & 255` of word `n >> 8` is number `n`.
    function words(Set storage set, address account, uint256 first, uint256 count)
        internal
        view
        returns (uint256[] memory found)
    {
        found = new uint256[](count);
        for (uint256 i = 0; i < count; ++i) {
            uint256 word = first + i;
            found[i] |= set.bitmap[word][account];
            if (i == 0 || (word << 8) & MASK == 0) _markList(set, account, word, first, found);
        }
    }

    /// Sets the bits of a span's entries from `word` on. `found` begins with word `first`.
    function _markList(Set storage set, address account, uint256 word, uint256 first, uint256[] memory found)
        private
        view
    {
        uint256 span = word >> (BITS - 8);
        uint256 head = set.heads[span][account];
        _markPage(head, span, first, found);
        uint256 index = _search(set, account, word << 8, head);
        for (bool goesOn = true; goesOn && index < (head >> LENGTH_AT) / PAGE; ++index) {
            goesOn = _markPage(set.pages[span << BITS | index][account], span, first, found);
        }
    }

    /// @return goesOn whether the page's newest entry is in `found`, so that the next page's may be
    function _markPage(uint256 page, uint256 span, uint256 first, uint256[] memory found)
        private
        pure
        returns (bool goesOn)
    {
        for (uint256 left = _sizeOf(page); left != 0;) {
            // An earlier word's index wraps around, beyond any length.
            unchecked {
                uint256 entry = page >> (--left * BITS) & MASK;
                uint256 index = ((span << BITS | entry) >> 8) - first;
                goesOn = index < found.length;
                if (goesOn) found[index] |= 1 << (entry & 0xff);
            }
        }
    }

    function _isListed(Set storage set, address account, uint256 number, uint256 head) private view returns (bool) {
        (uint256 page, uint256 entry) = (head, number & MASK);
        // A head with fewer than ten entries has zero as its oldest.
        if (entry < head >> (LENGTH_AT - BITS) & MASK) {
            page = set.pages[number & ~MASK | _search(set, account, number, head)][account];
        }
        for (uint256 left = _sizeOf(page); left != 0; --left) {
            if (page & MASK <= entry) return page & MASK == entry;
            page >>= BITS;
        }
        return false;
    }

    /// The index of the first stored page that reaches the number; the count of pages if none does.
    function _search(Set storage set, address account, uint256 number, uint256 head) private view returns (uint256 low) {
        uint256 high = (head >> LENGTH_AT) / PAGE;
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (set.pages[number & ~MASK | middle][account] & MASK < number & MASK) low = middle + 1;
            else high = middle;
        }
    }

    function _sizeOf(uint256 page) private pure returns (uint256) {
        return page >> LENGTH_AT < PAGE ? page >> LENGTH_AT : PAGE;
    }
}
